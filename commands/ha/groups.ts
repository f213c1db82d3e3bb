/** The `ha groups` command, which is a shorter name for `ha group list`. */
import type { Command } from '../../src/core/command.ts'
import list from './group/list.ts'

export default {
  ...list,
  aliases: { es: ['grupos'] },
  phrases: {
    en: [
      '(|ha) groups',
      'ha-manager groupconfig',
      ['(|nodes of|vms in|who is in|where is) {group}?', 'of:{group}'],
      ['group of {guest}', 'of:{guest}'],
      ['show {node} in {group}', 'of:{node} in:{group}'],
      ['show {guest} in {group}', 'of:{guest} in:{group}'],
    ],
    es: ['grupos de ha'],
  },
  examples: [{ input: 'ha groups', answers: true }],
} satisfies Command
