/** The texts of the `ha-arm` worker. */
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    steps: { ask: 'Send the request to HA', done: 'Wait until HA has done it' },
    done: 'HA {now}',
    strings: {
      armed: 'armed',
      returned: 'Back in HA',
      starts: '{count} guests. To undo the rest of the shutdown: `cluster start`',
      disarmed: 'DISARMED: failed nodes are not fenced and their guests not recovered until ha arm',
      late: 'HA has accepted the request but is still {state}. It waits while a guest is being fenced, recovered or moved. See: ha status',
      asked: 'is changing',
      left: 'HA is {state}',
    },
  },
  es: {
    steps: { ask: 'Enviar la solicitud a HA', done: 'Esperar a que HA termine' },
    done: 'HA {now}',
    strings: {
      armed: 'armada',
      returned: 'De vuelta en HA',
      starts: '{count} guests. Para deshacer el resto del apagado: `cluster start`',
      disarmed: 'DESARMADA: hasta ha arm no se aíslan los nodos que fallan ni se recuperan sus guests',
      late: 'HA aceptó la solicitud, pero todavía está en {state}. Espera mientras un guest se aísla, se recupera o se mueve. Mira: ha status',
      asked: 'está cambiando',
      left: 'HA está en {state}',
    },
  },
})
