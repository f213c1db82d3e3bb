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
])('%j is read as %s', (text, kind, paths) => {
  const read = readMessage(toTyped(text), catalogue)
  expect([read.kind, read.lines.map(({ entry }) => entry?.path)]).toEqual([kind, paths])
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
