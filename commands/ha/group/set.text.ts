/** The texts, phrases and examples of `ha group set`. */
import { groupArgumentTexts } from '../../../src/cluster/ha/group-arguments.ts'
import type { Example, Phrases } from '../../../src/core/command.ts'
import { defineTexts } from '../../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Change an HA group, or add guests to it',
    act: 'Change an HA group',
    aliases: [],
    args: groupArgumentTexts.en,
  },
  es: {
    summary: 'Cambiar un grupo de HA, o agregarle guests',
    act: 'Cambiar un grupo de HA',
    aliases: ['ajustar'],
    args: groupArgumentTexts.es,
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
  { input: 'ha group set ha-rule failback:false', plans: 'ha-config' },
  { input: 'ha group set nothing pve1', refuses: 'ha-no-group' },
]
