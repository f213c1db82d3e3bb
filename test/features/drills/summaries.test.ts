/** What a short card or a folded thread must not lose. */
import { expect, test } from 'vitest'
import { describeSummary } from '../../../src/core/cards/plan-summary.ts'
import { type Reply, routeReply } from '../../../src/core/cards/replies.ts'
import { findFirstReplyNumber } from '../../../src/features/incidents/cards/event-steps.ts'
import type { TimelineEntry } from '../../../src/features/incidents/incidents.ts'

const kind = { name: 'Kind', value: 'shutdown' }
const summary = { sentences: ['web1 will be down.'], replacedFields: [kind] }

test('a summary keeps the warnings, and the fields that it does not replace', () => {
  const cluster = { name: 'Cluster', value: 'test' }
  expect(describeSummary({ summary, fields: [cluster, kind], warnings: ['db1 (vm:101) stops.'] })).toEqual({
    text: 'web1 will be down.\n⚠️ db1 stops.',
    fields: [cluster],
  })
})

test('a plan whose warnings a chat might cut off is shown whole', () => {
  expect(describeSummary({ summary, fields: [kind], warnings: ['web1, '.repeat(300)] })).toBeUndefined()
})

test.each([
  ['slack:C1', 'fencing'],
  ['discord:1', 'fencing'],
  ['web:ops', 'own'],
])('in %s a step has the key %s', (target, key) => {
  const message: Reply = { title: 'Fenced', state: 'info', topic: 'fencing' }
  expect(routeReply({ key: 'own', target, message })).toMatchObject({ key })
})

test.each([
  ['node.fencing node.fenced guest.recovered guest.running', [1, 1, 3, 3]],
  ['node.fencing node.fenced node.back node.fencing node.fenced', [1, 1, 3, 4, 4]],
  ['guest.recovered guest.error guest.running', [1, 2, 3]],
])('the events %s are in the replies %j', (kinds, lines) => {
  const timeline = kinds.split(' ').map((kind, index) => {
    const about = kind.startsWith('guest') ? { guest: 'vm:100', node: 'pve2', to: 'pve2' } : { node: 'pve1' }
    return { seq: index + 1, line: index + 1, event: { kind, ...about } } as TimelineEntry
  })
  expect(timeline.map((entry) => findFirstReplyNumber(entry, timeline) ?? entry.line)).toEqual(lines)
})
