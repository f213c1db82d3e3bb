/** The texts, phrases and examples of `ha group create`. */

import type { Example, Phrases } from '../../../src/core/command.ts'
import { defineTexts } from '../../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Create an HA group: the nodes that its guests prefer',
    act: 'Create an HA group',
    aliases: ['add'],
    args: {
      name: 'Name of the group',
      nodes: 'Nodes, with a priority if you like; the highest wins: pve1:2,pve2:1',
      guests: 'Guests to add: 100,101. Those without HA are added to HA',
      restricted: 'true: its guests never run on other nodes',
      nofailback: 'true: guests do not migrate back when a preferred node returns',
    },
    errors: {
      'ha-group-exists': {
        says: 'HA group {group} already exists.',
        hint: 'See `ha groups`. To change it: `help ha group set`',
      },
      'ha-group-reserved': {
        says: 'A group cannot be called "none": group:none removes a guest from its group.',
        hint: 'help ha group create',
      },
    },
  },
  es: {
    summary: 'Crear un grupo de HA: los nodos que prefieren sus guests',
    act: 'Crear un grupo de HA',
    aliases: ['crear'],
    args: {
      name: 'Nombre del grupo',
      nodes: 'Nodos, con prioridad si quieres; gana la más alta: pve1:2,pve2:1',
      guests: 'Guests que se agregan: 100,101. Los que no tienen HA se agregan a HA',
      restricted: 'true: sus guests nunca se ejecutan en otros nodos',
      nofailback: 'true: los guests no regresan cuando vuelve un nodo preferido',
    },
    errors: {
      'ha-group-exists': {
        says: 'El grupo de HA {group} ya existe.',
        hint: 'Mira `ha groups`. Para cambiarlo: `help ha group set`',
      },
      'ha-group-reserved': 'Un grupo no puede llamarse «none»: group:none quita un guest de su grupo.',
    },
  },
})

export const phrases: Phrases = {
  en: [
    '(create|make a|new|add a|set up a|I need a) (ha group|ha rule|failover group)',
    '(create|make a|new|set up a|I need a) group',
  ],
  es: ['crear un grupo de ha'],
  fillers: { en: 'use, put, nodes, across, spanning, covering, containing, include', es: 'tenga, formado' },
}

export const examples: Example[] = [
  { input: 'ha group create web nodes:pve1:2,pve2:1 guests:ha1 nofailback:true', plans: 'ha-config' },
  { input: 'ha group create databases pve2 pve3 restricted:true', answers: true },
  { input: 'ha group create ha-rule pve1', refuses: 'ha-group-exists' },
  { input: 'ha group create web pve9', refuses: 'unknown-node' },
]
