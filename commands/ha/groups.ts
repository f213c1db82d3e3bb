import type { Command } from '../../src/core/command.ts'
import list from './group/list.ts'

/** The short name of `ha group list`. */
export default {
  ...list,
  aliases: { es: ['grupos'] },
  examples: [{ say: 'ha groups', answers: true }],
} satisfies Command
