/** The texts, phrases and examples of `ha group delete`. */

import type { Example, Phrases } from '../../../src/core/command.ts'
import { defineTexts } from '../../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Delete an HA group; its guests stay in HA',
    act: 'Delete an HA group',
    aliases: ['remove'],
    args: { name: 'Name of the group' },
  },
  es: {
    summary: 'Eliminar un grupo de HA; sus guests siguen en HA',
    act: 'Eliminar un grupo de HA',
    aliases: ['eliminar'],
    args: { name: 'Nombre del grupo' },
  },
})

export const phrases: Phrases = {
  en: ['(delete|exclude|kill) {group}', 'delete an ha group'],
  es: ['eliminar el grupo {group}'],
  fillers: { en: 'empty, unused, old', es: 'vacío' },
}

export const examples: Example[] = [
  { input: 'ha group delete ha-rule', plans: 'ha-config' },
  { input: 'ha group delete nothing', refuses: 'ha-no-group' },
]
