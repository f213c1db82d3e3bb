/**
 * Prepares the resolver just after the bot's start, so that the first sentence need not wait for it.
 *
 * The first line of a process builds the index of phrases, and runs code that is not compiled yet. Workers never read a sentence,
 * so they do not call this.
 */
import type { Catalogue } from '../../syntax/catalogue.ts'
import { completeLine, type TurnContext } from './complete-line.ts'
import { createReader } from './completion.ts'

const guest = { vmid: 100, name: 'web1', kind: 'qemu', node: 'pve1', template: false, maxMemory: 0, cpus: 1 } as const

const context: TurnContext = {
  subject: {
    guests: [guest.name],
    nodes: [],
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
  for (const line of ['no, 8G', 'shtudown it tomorrow at 6'])
    reader.interpret(completeLine(line, context, reader).sentence)
}
