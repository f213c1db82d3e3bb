/** The `ha rules` command, which is `ha group list` under the name that Proxmox VE 9 uses. */
import type { Command } from '../../src/core/command.ts'
import list from './group/list.ts'
import { examples, phrases, text } from './rules.text.ts'

export default {
  ...list,
  text,
  phrases,
  examples,
} satisfies Command
