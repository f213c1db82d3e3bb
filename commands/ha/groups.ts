/** The `ha groups` command, which is a shorter name for `ha group list`. */
import type { Command } from '../../src/core/command.ts'
import list from './group/list.ts'
import { examples, phrases, text } from './groups.text.ts'

export default {
  ...list,
  text,
  phrases,
  examples,
} satisfies Command
