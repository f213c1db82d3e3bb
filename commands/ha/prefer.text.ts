/** The texts and examples of `ha prefer`. */

import { groupArgumentTexts } from '../../src/cluster/ha/group-arguments.ts'
import type { Example } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Create an HA group, or change it if it exists',
    act: 'Set preferred nodes',
    aliases: [],
    args: groupArgumentTexts.en,
  },
  es: {
    summary: 'Crear un grupo de HA, o cambiarlo si ya existe',
    act: 'Elegir nodos preferidos',
    aliases: ['preferir'],
    args: groupArgumentTexts.es,
  },
})

export const examples: Example[] = [
  { input: 'ha prefer grupoHA pve1:3 pve2:2 pve3:1', answers: true },
  { input: 'ha prefer grupoHA pve1:3 pve2:2 guests:ha1', plans: 'ha-config' },
  { input: 'ha prefer grupoHA pve1:high', refuses: 'ha-bad-group-nodes' },
  { input: 'ha prefer grupoHA pve9', refuses: 'unknown-node' },
]
