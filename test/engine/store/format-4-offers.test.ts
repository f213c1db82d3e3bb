/** Tests the conversion of the offers and questions that format 4 stored as refusals. */
import { expect, test } from 'vitest'
import type { Action, Message } from '../../../src/core/message.ts'
import { convertOffer } from '../../../src/engine/store/format-4/offers.ts'

const line = 'vm stop web1'
const says = 'Nothing has changed yet. The command for this is:'
const run: Action = { id: 'run.vm.stop.web1', label: 'Run', line, style: 'primary' }
const confirm: Action = { id: 'confirm', label: 'Confirm', plan: 'abc', style: 'primary' }
const cancel: Action = { id: 'cancel', label: 'Cancel' }
const unplanned: Message = {
  title: 'Stop web1?',
  state: 'refused',
  error: { code: 'unknown-command-near', says, hint: line, commands: [line] },
  actions: [run],
}

test('an offer with a plan keeps what the chat showed, and its command moves to Confirm', () => {
  const node = { name: 'Node', value: 'pve1' }
  const abridged = { text: 'web1 stops.', fields: [node], actions: [confirm, cancel] }
  const fields = [node, { name: 'Guest', value: 'web1' }]

  expect(convertOffer({ ...unplanned, fields, actions: [run, confirm, cancel], abridged })).toEqual({
    title: 'Stop web1?',
    state: 'waiting',
    kind: 'offer',
    text: `${says} \`vm stop web1\`\n\nweb1 stops.`,
    fields: [node],
    actions: [{ ...confirm, line }, cancel],
  })
})

test('an offer that showed both Run and Confirm keeps only Confirm', () => {
  const { actions } = convertOffer({ ...unplanned, actions: [run, confirm, cancel] })
  expect(actions).toEqual([{ ...confirm, line }, cancel])
})

test('an offer without a plan keeps its Run button, and is converted only once', () => {
  const converted = convertOffer(unplanned)

  expect(converted).toMatchObject({ state: 'waiting', kind: 'offer', actions: [run] })
  expect(convertOffer(converted)).toBe(converted)
})

test('a question about a word keeps both of its sentences', () => {
  const error = { code: 'unknown-meaning', says: 'Nothing has changed.', hint: 'Type its name.', commands: [] }

  expect(convertOffer({ title: 'Which guest?', state: 'refused', error })).toEqual({
    title: 'Which guest?',
    state: 'waiting',
    kind: 'question',
    text: 'Nothing has changed.\nType its name.',
  })
})

test('the error for a mistyped command stays an error', () => {
  const mistyped = { ...unplanned, title: 'vm stpo web1' }
  expect(convertOffer(mistyped)).toBe(mistyped)
})
