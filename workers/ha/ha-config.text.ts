/** The texts of the `ha-config` worker. */
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    steps: {
      change: 'Change the configuration',
      taken: 'Wait until HA applies it',
      moved: 'Wait until HA has migrated the guests',
    },
    done: '{what}: {now}',
    strings: {
      written: 'saved in the HA configuration',
      deleted: 'deleted from the HA configuration',
      started: 'running, managed by HA',
      enabled: 'running, managed by HA',
      stopped: 'stopped, managed by HA',
      disabled: 'disabled in HA',
      ignored: 'ignored by HA',
      gone: 'removed from HA',
      inGroup: '{guests} in group {group}',
      node: 'Node',
      migrated: 'Migrated by HA',
      move: '{name} from {from} to {node}',
      notMoved: 'HA is to migrate {name}, which is still on {node}. See: why {guest}',
      moveFails: '{failure} See: why {guest}',
      notYet: 'HA has not applied it yet (state: {state}). See: why {guest}',
      left: '{what} {id} is changed',
      leftUnfinished:
        '{id} still has the HA state "{state}", so HA does not run it. To finish: ha set {guest} state:{wanted} group:{group}',
    },
    errors: {
      'ha-not-saved': {
        says: 'Proxmox accepted the change of {what}, but the HA configuration does not show it.',
        hint: 'ha status',
      },
      'in-error': { says: 'HA could not do it: {name} is in the HA state "error".', hint: 'why {guest}' },
    },
  },
  es: {
    steps: {
      change: 'Cambiar la configuración',
      taken: 'Esperar a que HA la aplique',
      moved: 'Esperar a que HA migre los guests',
    },
    done: '{what}: {now}',
    strings: {
      written: 'guardado en la configuración de HA',
      deleted: 'se eliminó de la configuración de HA',
      started: 'en ejecución, con HA',
      enabled: 'en ejecución, con HA',
      stopped: 'sin ejecutar, con HA',
      disabled: 'HA desactivada',
      ignored: 'HA no hace nada',
      gone: 'ya sin HA',
      inGroup: '{guests} en el grupo {group}',
      node: 'Nodo',
      migrated: 'HA migró',
      move: '{name} de {from} a {node}',
      notMoved: 'HA debe migrar {name}, que sigue en {node}. Mira: why {guest}',
      moveFails: '{failure} Mira: why {guest}',
      notYet: 'HA todavía no lo aplicó (estado: {state}). Mira: why {guest}',
      left: '{what} {id} cambió',
      leftUnfinished:
        '{id} sigue en el estado «{state}» de HA, así que HA no lo ejecuta. Para terminar: ha set {guest} state:{wanted} group:{group}',
    },
    errors: {
      'ha-not-saved': 'Proxmox aceptó el cambio de {what}, pero la configuración de HA no lo muestra.',
      'in-error': 'HA no pudo hacerlo: {name} está en el estado «error» de HA.',
    },
  },
})
