import { expect, test } from 'vitest'
import { loadCatalogue } from '../../src/app/runtime.ts'
import { classifyLine, readMessage } from '../../src/dialog/read-message.ts'
import type { DispatchServices, TypedLine } from '../../src/orders/events.ts'
import { parseLine } from '../../src/syntax/parse-line.ts'
import { maxBlockLines } from '../../src/syntax/pasted-block.ts'

const catalogue = await loadCatalogue()
const toTyped = (text: string): TypedLine => ({ event: 'e', identity: 'web:ana', locales: [], target: 'web:a', text })

test.each([
  ['vm stop web1', 'separate-lines', ['vm stop']],
  ['restart web1\nhow full is pve1?', 'separate-lines', [undefined, undefined]],
  ['/pve vm stop web1\n/pve vm start web2', 'block', ['vm stop', 'vm start']],
  ['vm set web2 memory:1G\nvm start web2', 'block', ['vm set', 'vm start']],
  [
    '```\n1. vm stop web1 # It is idle.\nThen start the other:\n2. `vm start web2`\n```',
    'block',
    ['vm stop', 'vm start'],
  ],
  ['/pve vm stop web1\nvm start web2\n/pve status', 'block', ['vm stop', 'vm start', 'status']],
  ['vm stop web1\nvm strat web2', 'block', ['vm stop', undefined]],
  ['vm set web2\nmemory:1G', 'separate-lines', ['vm set']],
  ['incident note tried this\nvm stop web1', 'separate-lines', ['incident note']],
  ['vm snapshot web1 description:"before\nvm stop web1"', 'separate-lines', ['vm snapshot']],
  ['never run these\nvm stop web1\nvm stop web2', 'separate-lines', [undefined]],
])('%j is read as %s', (text, kind, paths) => {
  const read = readMessage(toTyped(text), catalogue)
  expect([read.kind, read.lines.map(({ entry }) => entry?.path)]).toEqual([kind, paths])
})

test('outside the web chat, a row without /pve starts no command', () => {
  const typed = { ...toTyped('vm stop web1\nvm start web2'), target: 'slack:C1' }
  expect(readMessage(typed, catalogue).kind).toBe('separate-lines')
})

test('a block is too long with one line more than the maximum', () => {
  const readBlockOf = (count: number) => readMessage(toTyped('/pve vm list\n'.repeat(count)), catalogue).kind
  expect([readBlockOf(maxBlockLines), readBlockOf(maxBlockLines + 1)]).toEqual(['block', 'long-block'])
})

test.each([
  ['vm stop web1', 'command'],
  ['vm', 'command'],
  ['vm stop web1 --colour red', 'command'],
  ['', 'command'],
  ['bounce web1', 'sentence'],
  ['vm bounce web1', 'sentence'],
  ['why is web down', 'sentence'],
  ['what does "stale mean', 'sentence'],
])('%j is known to be a %s without running anything', async (text, kind) => {
  const line = { typed: toTyped(text), parsed: parseLine(text, catalogue) }
  expect((await classifyLine(line, { catalogue } as DispatchServices)).kind).toBe(kind)
})
