/** The texts and examples of `ha unrule`. */

import type { Example } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Delete an affinity rule of HA',
    act: 'Delete an HA rule',
    aliases: [],
    args: { rule: 'Name of the rule: see ha rules' },
    strings: {
      title: 'Delete affinity rule {rule}',
      running: 'Deleting affinity rule {rule}',
      stays: 'Its guests stay in HA. From now on HA may run them on any node.',
    },
  },
  es: {
    summary: 'Eliminar una regla de afinidad de HA',
    act: 'Eliminar una regla de HA',
    aliases: ['quitar-regla'],
    args: { rule: 'Nombre de la regla: mira ha rules' },
    strings: {
      title: 'Eliminar la regla de afinidad {rule}',
      running: 'Eliminando la regla de afinidad {rule}',
      stays: 'Sus guests siguen en HA. Desde ahora HA puede ejecutarlos en cualquier nodo.',
    },
  },
})

export const examples: Example[] = [
  { input: 'ha unrule ha-rule', plans: 'ha-config' },
  { input: 'ha unrule nothing', refuses: 'ha-no-rule' },
]
