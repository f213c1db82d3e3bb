import { expect, test } from 'vitest'
import { completeLine } from '../../../src/dialog/conversation/complete-line.ts'
import { createReader } from '../../../src/dialog/conversation/completion.ts'
import { catalogue } from '../../commands/fixtures/harness.ts'
import { inventory } from '../resolver/inventory.ts'
import { subject } from './web-subject.ts'

test.each([
  ['¿qué está caído?', 'typed'],
  ['¿algo está caído?', 'typed'],
  ['¿qué sigue caído?', 'typed'],
  ['¿está caída?', 'subject'],
  ['¿por qué está caída?', 'subject'],
])('after a line about a guest, the source of "%s" is: %s', (text, source) => {
  const context = { subject, previous: undefined, offered: [] }
  expect(completeLine(text, context, createReader(inventory, catalogue, [])).source).toBe(source)
})
