/** The texts, phrases and examples of `ha group set`. */
import type { Example, Phrases } from '../../../src/core/command.ts'
import { defineTexts } from '../../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Change an HA group, or add guests to it',
    act: 'Change an HA group',
    aliases: [],
    args: {
      name: 'Name of the group',
      nodes: 'Nodes, with a priority if you like; the highest wins: pve1:2,pve2:1',
      guests: 'Guests to add: 100,101. Those without HA are added to HA',
      restricted: 'true: its guests never run on other nodes',
      nofailback: 'true: guests do not migrate back when a preferred node returns',
    },
  },
  es: {
    summary: 'Cambiar un grupo de HA, o agregarle guests',
    act: 'Cambiar un grupo de HA',
    aliases: ['ajustar'],
    args: {
      name: 'Nombre del grupo',
      nodes: 'Nodos, con prioridad si quieres; gana la más alta: pve1:2,pve2:1',
      guests: 'Guests que se agregan: 100,101. Los que no tienen HA se agregan a HA',
      restricted: 'true: sus guests nunca se ejecutan en otros nodos',
      nofailback: 'true: los guests no regresan cuando vuelve un nodo preferido',
    },
  },
})

export const phrases: Phrases = {
  en: [
    '(add|put|join|give|remove|exclude|replace|swap|extend|allow) {node} in {group}',
    '(|change|make|limit) {group} to {node}',
    '(add|remove|exclude) {node} from a group',
    '(add|remove) a node from an ha group',
    ['(|make) {group} prefer {node}', 'first:{node}'],
    ['make {group} (restricted|strict)', 'restricted:true'],
    '(change|edit) ({group}|an ha group)',
  ],
  es: ['(agregar|quitar|sacar) {node} del grupo {group}'],
  fillers: {
    en: 'use, run, nodes, span, cover, contain, part, update, out, able',
    es: 'tenga, quede, quedar, parte, sea',
  },
}

export const examples: Example[] = [
  { input: 'ha group set ha-rule nodes:pve2:2,pve3:1 restricted:true', plans: 'ha-config' },
  { input: 'ha group set ha-rule nofailback:true', plans: 'ha-config' },
  { input: 'ha group set nothing pve1', refuses: 'ha-no-group' },
]
