/** The texts of the `realm-add` worker. */
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    steps: { secret: 'Wait for the password', add: 'Add it', check: 'Verify the result' },
    done: 'Realm {realm} added. To see which users a sync would add: access realm test {realm}',
    strings: {
      password: 'the password of {bind} on the directory server {server}',
      untried: 'The connection was not tested: this version of Proxmox VE cannot do it.',
    },
    errors: {
      'realm-other': {
        says: 'Somebody has added another realm called {realm} ({type}) in the meantime. Nothing was changed.',
        hint: 'access realm list',
      },
    },
  },
  es: {
    steps: { secret: 'Esperar la contraseña', add: 'Agregarlo', check: 'Verificar el resultado' },
    done: 'Dominio {realm} agregado. Para ver qué usuarios agregaría una sincronización: access realm test {realm}',
    strings: {
      password: 'la contraseña de {bind} en el servidor de directorio {server}',
      untried: 'No se probó la conexión: esta versión de Proxmox VE no puede hacerlo.',
    },
    errors: {
      'realm-other': 'Mientras tanto alguien agregó otro dominio llamado {realm} ({type}). No se cambió nada.',
    },
  },
})
