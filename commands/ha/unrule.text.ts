/** The texts and examples of `ha unrule`. */

import type { Example } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Delete an HA group or rule',
    act: 'Delete an HA rule',
    aliases: [],
    args: { rule: 'Name of the rule: see ha rules' },
  },
  es: {
    summary: 'Eliminar un grupo o una regla de HA',
    act: 'Eliminar una regla de HA',
    aliases: ['quitar-regla'],
    args: { rule: 'Nombre de la regla: mira ha rules' },
  },
})

export const examples: Example[] = [
  { input: 'ha unrule ha-rule', plans: 'ha-config' },
  { input: 'ha unrule nothing', refuses: 'ha-no-rule' },
]
