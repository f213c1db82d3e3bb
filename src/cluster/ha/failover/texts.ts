/**
 * The English and Spanish warnings about guests that couldn't fail over or migrate after an HA configuration change.
 */
import { defineTexts } from '../../../core/language.ts'

export const failoverTexts = defineTexts({
  en: {
    staysDown: '{name} would stay down if {node} failed.',
    severalStayDown: '{names} would each stay down if their node failed.',
    reasonOf: 'For {name}: {reason}',
    mayStayDown: 'Whether HA could restart {names} on another node is unknown.',
    furtherGaps: 'HA may not be able to restart {names} on another node either. See: `impact`',
    unread: 'Whether HA could restart {names} on another node is unknown: {reason}',
    schedulerUnread: 'The options of the datacenter cannot be read, so how HA chooses a node is unknown.',
    repair: 'To repair it: {lines}',
    snapshotsUnread: 'Whether its disks can be moved is unknown, because its snapshots cannot be read: {reason}',
    andThen: ', then ',
    seeVotes: 'See: `quorum`',
    repairButton: 'Repair the failover of {names}',
    riskyMigration:
      'HA would migrate {name} live from {node} to {targets}, which can fail or crash it: its CPU type is host, and the CPU there lacks features of the one in {node}.',
    blockedMigration: 'HA would try to migrate {name} from {node} to {targets}, and fail: {why}',
    uncheckedMigrations: 'Whether {names} can migrate was not checked.',
  },
  es: {
    staysDown: 'Si fallara {node}, {name} quedaría sin funcionar.',
    severalStayDown: '{names} quedarían sin funcionar si fallara su nodo.',
    reasonOf: 'En el caso de {name}: {reason}',
    mayStayDown: 'No se sabe si HA podría reiniciar {names} en otro nodo.',
    furtherGaps: 'Puede que HA tampoco logre reiniciar {names} en otro nodo. Mira: `impact`',
    unread: 'No se sabe si HA podría reiniciar {names} en otro nodo: {reason}',
    schedulerUnread: 'No se pueden leer las opciones del centro de datos, así que no se sabe cómo elige HA un nodo.',
    repair: 'Para corregirlo: {lines}',
    snapshotsUnread: 'No se sabe si sus discos se pueden mover, porque no se pueden leer sus snapshots: {reason}',
    andThen: ', y luego ',
    seeVotes: 'Mira: `quorum`',
    repairButton: 'Corregir el failover de {names}',
    riskyMigration:
      'HA migraría {name} en caliente de {node} a {targets}, lo que puede fallar o colgar la VM: su tipo de CPU es host, y a la CPU de destino le faltan funciones de la de {node}.',
    blockedMigration: 'HA intentaría migrar {name} de {node} a {targets}, y fallaría: {why}',
    uncheckedMigrations: 'No se comprobó si es posible migrar {names}.',
  },
})
