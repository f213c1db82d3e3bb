/** The texts of the `guest-unset` worker. */
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    steps: {
      find: 'Find its node',
      password: 'Log in as root',
      remove: 'Remove it',
      check: 'Check the configuration',
    },
    done: '{guest}: {key} removed',
    strings: { pending: 'The running guest keeps {key} until it is rebooted.' },
  },
  es: {
    steps: {
      find: 'Buscar su nodo',
      password: 'Iniciar sesión como root',
      remove: 'Quitar',
      check: 'Comprobar la configuración',
    },
    done: '{guest}: se quitó {key}',
    strings: { pending: 'El guest en ejecución conserva {key} hasta que se reinicie.' },
  },
})
