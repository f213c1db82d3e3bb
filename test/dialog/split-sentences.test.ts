import { expect, test } from 'vitest'
import { loadCatalogue } from '../../src/app/runtime.ts'
import { splitSentences } from '../../src/dialog/blocks/split-sentences.ts'

const catalogue = await loadCatalogue()
const split = (text: string, target = 'web:general'): string[] =>
  splitSentences({ event: 'e', identity: 'web:ana', locales: [], target, text }, catalogue).map((line) => line.text)

test.each([
  ['what is down?', 'give web1 8gb of ram'],
  ['¿qué está caído?', 'dale 8gb de ram a web1'],
  ['restart web1', 'how full is pve1?'],
])('%j and %j are answered one by one', (...rows) => {
  expect(split(rows.join('\n'))).toEqual(rows)
  expect(split(`\`\`\`chat\n${rows.join('\n')}\n\`\`\``)).toEqual(rows)
})

test('only in Discord, which has no rows, does a question mark end a request', () => {
  const text = 'what is down? give web1 8gb of ram'
  expect(split(text, 'discord:1')).toEqual(['what is down?', 'give web1 8gb of ram'])
  expect(split(text)).toEqual([text])
})

test.each([
  'restart web1\nit is slow',
  'restart web1\nif the backup is done',
  'move web1\nto pve2',
  'hi\nwhat is down?',
  'what is down?\nyes',
  'what is down?\nvm stop web1',
  'incident note asked Ana\nwhat is down?',
  'what is down?\nnever run /pve vm stop web1',
])('%j stays one message', (text) => {
  expect(split(text)).toEqual([text])
})
