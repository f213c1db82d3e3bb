/** The texts of the `guest-power` worker. */
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    steps: { find: 'Find its node', act: 'Send the request to Proxmox', check: 'Check its state' },
    done: '{guest} {now}',
    strings: {
      'did-start': 'started on {node}',
      'did-stop': 'stopped',
      'did-shutdown': 'shut down',
      'did-reboot': 'rebooted',
      'did-reset': 'reset',
      'did-suspend': 'paused',
      'did-resume': 'resumed',
      waiting: 'is waiting for HA',
      notWorking: 'is not running normally',
      mayStillStop: 'If its system has received the request to shut down, it may still do so.',
      overruled: 'Its task was interrupted, as by a forced stop. It is off, but may not have shut down cleanly.',
      late: 'HA has accepted the request but not carried it out yet. See: why {vmid}',
      disarmed: 'HA is disarmed. It has stored the request, and will start the guest after: ha arm',
    },
    errors: {
      'not-back': { says: '{name} ({vmid}) shut down but did not start again.', hint: 'vm start {vmid}' },
      'ha-start-failed': { says: 'HA could not start {name} ({vmid}), and has given up.', hint: 'why {vmid}' },
      'ha-moving': {
        says: 'HA is moving {name} ({vmid}), and ignores a stop during a move. Send the command again when the move has ended.',
        hint: 'why {vmid}',
      },
      'ha-move-fails': { says: '{failure}', hint: 'why {vmid}' },
      'stop-in-failing-move': {
        says: '{failure} HA ignores a stop meanwhile, but follows a change of the requested state.',
        hint: 'ha set {vmid} state:stopped',
      },
      'frozen-again': {
        says: '{name} ({vmid}) was resumed and froze again: its disk still fails. Make room on its storage, or bring that back.',
        hint: 'why {vmid}',
      },
    },
  },
  es: {
    steps: { find: 'Buscar su nodo', act: 'Enviar la solicitud a Proxmox', check: 'Comprobar su estado' },
    done: '{guest} {now}',
    strings: {
      'did-start': 'se inició en {node}',
      'did-stop': 'se detuvo',
      'did-shutdown': 'se apagó',
      'did-reboot': 'se reinició',
      'did-reset': 'se reseteó',
      'did-suspend': 'quedó en pausa',
      'did-resume': 'se reanudó',
      waiting: 'espera a HA',
      notWorking: 'no funciona con normalidad',
      mayStillStop: 'Si su sistema recibió la solicitud de apagarse, todavía puede hacerlo.',
      overruled: 'Su tarea se interrumpió, como en una detención forzada. Se detuvo, quizá sin un apagado ordenado.',
      late: 'HA aceptó la solicitud, pero todavía no la cumplió. Mira: why {vmid}',
      disarmed: 'HA está desarmada. Guardó la solicitud e iniciará el guest después de: ha arm',
    },
    errors: {
      'not-back': '{name} ({vmid}) se apagó, pero no volvió a iniciarse.',
      'ha-start-failed': 'HA no pudo iniciar {name} ({vmid}) y dejó de intentarlo.',
      'ha-moving':
        'HA está moviendo {name} ({vmid}) e ignora una detención durante un movimiento. Envía el comando otra vez cuando termine.',
      'ha-move-fails': '{failure}',
      'stop-in-failing-move':
        '{failure} Mientras tanto, HA ignora una detención, pero sí acata un cambio del estado solicitado.',
      'frozen-again':
        '{name} ({vmid}) se reanudó y volvió a congelarse: su disco sigue fallando. Libera espacio en su almacenamiento o recupéralo.',
    },
  },
})
