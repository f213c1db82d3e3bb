/** The texts of the `guest-config` worker. */
import { poolJobErrors } from '../../src/cluster/guests/settings/pool.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    steps: {
      find: 'Find its node',
      pool: 'Change its pool',
      change: 'Change the configuration',
      check: 'Check what is in effect',
    },
    done: '{guest} changed',
    strings: { live: '{change} (in effect now)', pending: '{change} (after a reboot)' },
    errors: poolJobErrors.en,
  },
  es: {
    steps: {
      find: 'Buscar su nodo',
      pool: 'Cambiar su pool',
      change: 'Cambiar la configuración',
      check: 'Comprobar qué ya se aplicó',
    },
    done: 'Se cambió {guest}',
    strings: { live: '{change} (ya se aplicó)', pending: '{change} (después de reiniciar)' },
    errors: poolJobErrors.es,
  },
})
