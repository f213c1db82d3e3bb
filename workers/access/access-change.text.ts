/** The texts of the `access-change` worker. */
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    steps: { look: 'Check whose permissions they are', change: 'Change them', check: 'Verify the result' },
    done: 'Roles of {who} on {path}: {roles}',
    strings: { privileges: 'Privileges' },
  },
  es: {
    steps: { look: 'Revisar de quién son', change: 'Cambiarlos', check: 'Verificar el resultado' },
    done: 'Roles de {who} en {path}: {roles}',
    strings: { privileges: 'Privilegios' },
  },
})
