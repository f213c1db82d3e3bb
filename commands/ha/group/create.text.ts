/** The texts, phrases and examples of `ha group create`. */

import { groupArgumentTexts } from '../../../src/cluster/ha/group-arguments.ts'
import type { Example, Phrases } from '../../../src/core/command.ts'
import { defineTexts } from '../../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Create an HA group: the nodes that its guests prefer',
    act: 'Create an HA group',
    aliases: ['add'],
    args: groupArgumentTexts.en,
    errors: {
      'ha-group-exists': {
        says: 'HA group {group} already exists.',
        hint: 'See `ha groups`. To change it: `help ha group set`',
      },
    },
  },
  es: {
    summary: 'Crear un grupo de HA: los nodos que prefieren sus guests',
    act: 'Crear un grupo de HA',
    aliases: ['crear'],
    args: groupArgumentTexts.es,
    errors: {
      'ha-group-exists': {
        says: 'El grupo de HA {group} ya existe.',
        hint: 'Mira `ha groups`. Para cambiarlo: `help ha group set`',
      },
    },
  },
})

export const phrases: Phrases = {
  en: [
    '(create|make a|new|add a|set up a|I need a) (ha group|ha rule|failover group)',
    '(create|make a|new|set up a|I need a) group',
    ['(|make) {guest} prefer {node}', 'nodes:{node} guests:{guest}'],
    ['keep {guest} on {node}', 'nodes:{node} guests:{guest}'],
  ],
  es: ['crear un grupo de ha', ['que {guest} prefiera {node}', 'nodes:{node} guests:{guest}']],
  fillers: { en: 'use, put, nodes, across, spanning, covering, containing, include', es: 'tenga, formado' },
}

export const examples: Example[] = [
  { input: 'ha group create web nodes:pve1:2,pve2:1 guests:ha1 failback:false', plans: 'ha-config' },
  { input: 'ha group create databases pve2 pve3 restricted:true', answers: true },
  { input: 'ha group create ha-rule pve1', refuses: 'ha-group-exists' },
  { input: 'ha group create none pve1', refuses: 'ha-group-reserved' },
  { input: 'ha group create web pve9', refuses: 'unknown-node' },
]
