import { expect, test } from 'vitest'
import { findTourProgress } from '../../../src/chat/web/page/cluster/tour-progress.ts'
import { stepsByScenario } from '../../../src/chat/web/page/cluster/tour-steps.ts'
import type { Lab } from '../../../src/chat/web/page/wire.ts'
import type { Message } from '../../../src/core/message.ts'
import { readOrder } from '../../app/read-order.ts'

const lab: Lab = {
  scenario: 'empty',
  startedAt: 0,
  clock: { now: 1, speed: 1 },
  quorate: true,
  nodes: [],
  guests: [],
  storages: [],
  tasks: [],
}
const post = (author: string, message: Partial<Message>) => ({
  id: author === 'quorum' ? 'c-1' : 'm-1',
  channel: 'general',
  seq: 1,
  revision: 1,
  at: new Date(1000).toISOString(),
  author,
  message: { title: '', state: 'info' as const, ...message },
})
const line = post('web:admin', { title: 'cluster create office' })
const job = { job: 'j-1', request: { by: 'admin', line: 'cluster create office' } }

test('each step gives the same order in both languages', () => {
  for (const { en, es } of stepsByScenario.empty!.filter(({ kind }) => kind !== 'power-cut'))
    expect(readOrder(es.button.replace('oficina', 'office'))).toEqual(readOrder(en.button))
})

test.each<[string, Partial<Message>, number, string]>([
  ['a job that finished with a warning', { ...job, state: 'warning' }, 2, 'ready'],
  ['a cancelled job', { ...job, state: 'warning', actions: [{ id: 'log', label: 'Log' }] }, 1, 'failed'],
  ['a failed job', { ...job, state: 'failed' }, 1, 'failed'],
  ['a refusal', { state: 'refused' }, 1, 'failed'],
  ['an incident', { state: 'failed', incident: 'i-1' }, 1, 'running'],
])('a typed step that is followed by %s', (_, card, number, state) => {
  expect(findTourProgress([line, post('quorum', card)], lab)).toMatchObject({ number, state })
})

test('is not offered once the person has changed the cluster in another way', () => {
  expect(findTourProgress([], { ...lab, tasks: [{ upid: 'UPID', status: 'OK' }] }).state).toBe('not-offered')
})
