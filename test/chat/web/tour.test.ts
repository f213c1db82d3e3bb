import { expect, test } from 'vitest'
import { findTourProgress, type OpenStep } from '../../../src/chat/web/page/cluster/tour-progress.ts'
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

test('goes on after what the person has built in another way', () => {
  const nodes = ['pve1', 'pve2'].map((name) => ({ name, power: 'on', network: 'up', online: true, votes: 1 }) as const)
  const progress = findTourProgress([], { ...lab, nodes, tasks: [{ upid: 'UPID', status: 'OK' }] })

  expect(progress).toMatchObject({ state: 'ready', step: { en: { button: '/pve cluster join pve3' } } })
})

test('goes on after the steps that are known to be done, although their cards are not loaded', () => {
  expect(findTourProgress([], lab, 2)).toMatchObject({ state: 'ready', number: 3 })
})

const ownGroup = 'ha group create web nodes:pve1:2,pve2:1'
const changeGroup = 'ha group set web nodes:pve3:2,pve2:1'
const joinGroup = 'ha set web1 group:web'

test.each([
  [[ownGroup], 'pve1', 'ready', changeGroup],
  [[ownGroup, changeGroup], 'pve1', 'ready', joinGroup],
  [[ownGroup, joinGroup, changeGroup], 'pve1', 'moving', 'drill run pve3 accept:web2'],
  [[ownGroup, joinGroup, changeGroup], 'pve3', 'ready', 'drill run pve3 accept:web2'],
])('offers no command that would be refused after %j, with web1 on %s', (lines, node, state, next) => {
  const web2 = { sid: 'vm:101', vmid: 101, name: 'web2', type: 'qemu', node: 'pve3', status: 'running' }
  const guests = [{ ...web2, sid: 'vm:100', vmid: 100, name: 'web1', node, ha: 'started' }, web2]
  const cards = lines.map((line) => post('quorum', { state: 'ok', request: { by: 'admin', line } }))

  const progress = findTourProgress(cards, { ...lab, scenario: 'cluster', guests }) as OpenStep

  expect([progress.state, progress.step.en.button]).toEqual([state, `/pve ${next}`])
  expect(readOrder(progress.step.es.button)).toEqual(readOrder(next))
})
