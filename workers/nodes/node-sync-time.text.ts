/** The texts of the `node-sync-time` worker. */
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    steps: { restart: 'Restart chrony', check: 'Check the service' },
    done: 'chrony restarted on {node}. To check the clock: node check',
    errors: {
      'chrony-not-running': {
        says: 'chrony is in the state "{state}" on {node} after its restart.',
        hint: 'node log {node} service:chrony',
      },
    },
  },
  es: {
    steps: { restart: 'Reiniciar chrony', check: 'Comprobar el servicio' },
    done: 'chrony reiniciado en {node}. Para revisar el reloj: node check',
    errors: {
      'chrony-not-running': 'chrony está en el estado «{state}» en {node} tras reiniciarlo.',
    },
  },
})
