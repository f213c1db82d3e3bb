/** The texts and examples of `access realm test`. */
import { syncText } from '../../../src/cluster/access/sync-plan.ts'
import type { Example } from '../../../src/core/command.ts'
import { defineTexts } from '../../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Show which users a sync of a realm would add and remove; nothing is changed',
    act: 'Test [a realm]',
    aliases: [],
    args: syncText.en.args,
    strings: { title: 'Test the sync of realm {realm}; nothing is changed' },
  },
  es: {
    summary: 'Mostrar qué usuarios agregaría y eliminaría una sincronización; no se cambia nada',
    act: 'Probar [un dominio]',
    aliases: ['probar'],
    args: syncText.es.args,
    strings: { title: 'Probar la sincronización del dominio {realm}; no se cambia nada' },
  },
})

export const examples: Example[] = [
  { input: 'access realm test campus', plans: 'realm-sync' },
  { input: 'access realm test pam', refuses: 'realm-kind' },
  { input: 'access realm test nowhere', refuses: 'unknown-realm' },
]
