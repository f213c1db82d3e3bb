/**
 * The texts of the `cluster start` job, which brings a cluster back after a shutdown: the labels of its steps, the
 * request to power on nodes by hand, the final report, and its errors.
 */
import { createErrorFactory } from '../../../core/errors.ts'
import { defineTexts, defineTranslation } from '../../../core/language.ts'

const en = {
  steps: {
    read: 'Read what the shutdown has changed',
    nodes: 'Power on the nodes and wait for quorum',
    ceph: 'Wait for Ceph and clear its flags',
    guests: 'Start the guests in their order',
    stop: 'Shut down guests that were off before',
    ha: 'Put HA back',
    check: 'Check the guests',
  },
  done: 'Cluster {cluster} has no shutdown to undo',
  strings: {
    notByUps: 'Cluster {cluster} was shut down by a person, so the UPS rule does not start it',

    pressPower: 'Please power on {nodes}',
    cannotSwitch: 'use the power button or the BMC. Quorum cannot do it.',
    noSender: 'Wake-on-LAN needs a node that runs. Power on one, and Quorum tries to wake the others.',
    deviceFailed: 'the power device failed: {why}.',
    notBack: 'no answer yet. Check the power, the network and the console.',
    goesOn: 'The start goes on by itself when the nodes answer.',
    allOn: 'All nodes are on',

    up: 'Cluster {cluster} is up again: {count} guests are back',
    upWithoutGuests: 'Cluster {cluster} is up again',
    partlyUp: 'Cluster {cluster} is only partly up: {count} of {total} guests are back',
    upWithoutNodes: 'Cluster {cluster} is up without {nodes}: {count} of {total} guests are back',
    finish: 'Finish the start',

    cephServes: 'It serves its data.',
    flagsCleared: 'It serves its data. Flags cleared: {flags}.',
    haArmed: 'Armed again.',
    stoppedAgain: 'Shut down again (off before, started at boot)',
    keptOff: 'Not started (stopped or disabled in HA since)',
    moved: 'Now on another node',
    forced: 'Stopped by force at the shutdown',

    notRunning: 'Not running: {names}. Reason: {reason}',
    othersNotRunning: 'Not running either: {names}.',
    nodeOff: 'node {node} is off.',
    leftToHa: 'node {node} is off. HA now tries a start on another node, which takes some minutes.',
    noStorage: 'storage {storage} is not available.',
    startOpen: 'a process exists, but the start task has not succeeded.',
    otherStatus: 'the state is "{status}".',
    unread: 'Off before the shutdown, and in an unknown state now: {names}.',
    notRunningAfterStart: 'unknown. Proxmox accepted the start.',
    gone: 'Not started, because deleted or replaced since the shutdown: {names}.',
    stillRunning: 'Off before, started at boot, and still running after two requests to shut down: {names}.',
    nodesMissing: 'No answer from {nodes}. Check the power and the console. Then `cluster start` does the rest.',
    cephNotServing: 'Ceph does not serve all of its data after {minutes} minutes. See: `ceph status`',
    flagsKept: 'These Ceph flags are still set: {flags}.',
    nooutKept:
      'The Ceph flag noout stays set, so that Ceph does not rebuild the data of {nodes} elsewhere. If that is what you want, run on a node: `pvesh set /cluster/ceph/flags/noout --value 0`',
    haHeld: 'HA stays disarmed, because it cannot start guests without their storage. Until then it recovers no guest.',
    haUnmanaged: 'HA does not manage these again yet, so it would not recover them: {names}. See: `ha status`',
    haNotArmed: 'HA was asked to arm and has not done it yet. See: `ha status`',

    guest: 'Guest',
    downtime: 'Downtime',
    unknown: 'unknown',
    'never-stopped': 'none',
    longestListed: 'The {listed} longest of {total} are listed.',
    othersAtMost: 'The others that were measured: at most {time}.',
    othersUnknown: 'Unknown for {count} guests.',

    left: 'The start is not finished. `cluster start` goes on from here.',
    leftDisarmed: 'HA is still disarmed.',
  },
  errors: {
    'no-quorum-yet': {
      says: 'The cluster has no quorum after {minutes} minutes, so Quorum has started no guest. Nodes that do not answer: {nodes}.',
      hint: 'Check their power and their network, then: cluster start',
    },
    'on-battery': {
      says: 'The UPS is on battery, so the start has ended here.',
      hint: 'When the power is back: cluster start',
    },
  },
} as const

const es = defineTranslation(en, {
  steps: {
    read: 'Leer lo que cambió el apagado',
    nodes: 'Encender los nodos y esperar el quórum',
    ceph: 'Esperar a Ceph y quitar sus indicadores',
    guests: 'Iniciar los guests en su orden',
    stop: 'Apagar los guests que estaban apagados',
    ha: 'Restablecer HA',
    check: 'Comprobar los guests',
  },
  done: 'El clúster {cluster} no tiene un apagado que deshacer',
  strings: {
    notByUps: 'Una persona apagó el clúster {cluster}, así que la regla del UPS no lo enciende',

    pressPower: 'Por favor, enciende {nodes}',
    cannotSwitch: 'usa el botón de encendido o el BMC. Quorum no puede hacerlo.',
    noSender: 'Wake-on-LAN necesita un nodo encendido. Enciende uno y Quorum intentará despertar a los demás.',
    deviceFailed: 'el dispositivo de encendido falló: {why}.',
    notBack: 'todavía sin respuesta. Revisa la energía, la red y la consola.',
    goesOn: 'El encendido continúa por sí mismo cuando los nodos respondan.',
    allOn: 'Todos los nodos están encendidos',

    up: 'El clúster {cluster} funciona de nuevo: {count} guests de vuelta',
    upWithoutGuests: 'El clúster {cluster} funciona de nuevo',
    partlyUp: 'El clúster {cluster} funciona solo en parte: {count} de {total} guests de vuelta',
    upWithoutNodes: 'El clúster {cluster} funciona sin {nodes}: {count} de {total} guests de vuelta',
    finish: 'Terminar el encendido',

    cephServes: 'Entrega sus datos.',
    flagsCleared: 'Entrega sus datos. Indicadores quitados: {flags}.',
    haArmed: 'Armada de nuevo.',
    stoppedAgain: 'Apagados de nuevo (estaban apagados y el arranque los inició)',
    keptOff: 'Sin iniciar (detenidos o desactivados después en HA)',
    moved: 'Ahora en otro nodo',
    forced: 'Detenidos a la fuerza en el apagado',

    notRunning: 'Sin funcionar: {names}. Motivo: {reason}',
    othersNotRunning: 'También sin funcionar: {names}.',
    nodeOff: 'el nodo {node} está apagado.',
    leftToHa: 'el nodo {node} está apagado. HA intenta ahora el inicio en otro nodo, lo que tarda unos minutos.',
    noStorage: 'el almacenamiento {storage} no está disponible.',
    startOpen: 'hay un proceso, pero la tarea de inicio no ha terminado bien.',
    otherStatus: 'el estado es «{status}».',
    unread: 'Sin ejecutarse antes del apagado, y ahora en estado desconocido: {names}.',
    notRunningAfterStart: 'desconocido. Proxmox aceptó el inicio.',
    gone: 'Sin iniciar, por eliminación o reemplazo después del apagado: {names}.',
    stillRunning:
      'Apagados antes, iniciados en el arranque y aún en ejecución tras dos solicitudes de apagado: {names}.',
    nodesMissing: 'Sin respuesta de {nodes}. Revisa la energía y la consola. Después, `cluster start` hace el resto.',
    cephNotServing: 'Ceph no entrega todos sus datos después de {minutes} minutos. Mira: `ceph status`',
    flagsKept: 'Estos indicadores de Ceph siguen activos: {flags}.',
    nooutKept:
      'El indicador noout de Ceph sigue activo, para que Ceph no reconstruya los datos de {nodes} en otros nodos. Si quieres que lo haga, ejecuta en un nodo: `pvesh set /cluster/ceph/flags/noout --value 0`',
    haHeld:
      'HA sigue desarmada, porque no puede iniciar guests sin su almacenamiento. Mientras tanto no recupera ningún guest.',
    haUnmanaged: 'HA todavía no vuelve a administrarlos, así que no los recuperaría: {names}. Mira: `ha status`',
    haNotArmed: 'Se pidió armar HA y todavía no ocurrió. Mira: `ha status`',

    guest: 'Guest',
    downtime: 'Caída',
    unknown: 'desconocida',
    'never-stopped': 'ninguna',
    longestListed: 'Se muestran las {listed} más largas de {total}.',
    othersAtMost: 'Las demás que se midieron: {time} como máximo.',
    othersUnknown: 'Desconocida para {count} guests.',

    left: 'El encendido no terminó. `cluster start` continúa desde aquí.',
    leftDisarmed: 'HA sigue desarmada.',
  },
  errors: {
    'no-quorum-yet': {
      says: 'El clúster no tiene quórum después de {minutes} minutos, así que Quorum no inició ningún guest. Nodos que no responden: {nodes}.',
      hint: 'Revisa su energía y su red, después: cluster start',
    },
    'on-battery': {
      says: 'El UPS funciona con batería, así que el encendido terminó aquí.',
      hint: 'Cuando vuelva la energía: cluster start',
    },
  },
})

export const startTexts = defineTexts({ en, es })

export const startError = createErrorFactory(en.errors)
