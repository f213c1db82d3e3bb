/**
 * Warms up the natural-language resolver right after the bot starts, so that the first user's message isn't slow.
 *
 * The first sentence that a process handles builds the phrase index and runs code that hasn't been JIT-compiled yet, so
 * we interpret two sample messages in advance. Workers never interpret sentences and don't call this.
 */
import type { Catalogue } from '../../syntax/catalogue.ts'
import { completeLine, type TurnContext } from './complete-line.ts'
import { createReader } from './completion.ts'

const guest = { vmid: 100, name: 'web1', kind: 'qemu', node: 'pve1', template: false, maxMemory: 0, cpus: 1 } as const

const context: TurnContext = {
  subject: {
    guests: [guest.name],
    nodes: [],
    // The previous exchange. Mentioning RAM gives the conversation a topic.
    said: 'ram',
    hosts: [],
    list: [],
    isGone: false,
    hasOtherObject: false,
    isReplaced: async () => false,
  },
  previous: { request: { path: 'vm set', values: { guest: 'web1', memory: '4G' } }, isOpen: true },
  offered: [],
}

export function warmUpResolver(catalogue: Catalogue): void {
  const reader = createReader({ guests: [guest], nodes: [{ name: guest.node }], storages: [] }, catalogue, [])
  // The samples exercise a follow-up, a deliberate typo, a pronoun and a time.
  for (const line of ['no, 8G', 'shtudown it tomorrow at 6'])
    reader.interpret(completeLine(line, context, reader).sentence)
}
