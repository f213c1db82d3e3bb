import { afterEach, beforeEach, expect, test } from 'vitest'
import { splitTimestamps } from '../../../src/core/time.ts'
import { postBrief } from '../../../src/features/health/brief.ts'
import { cutPower } from '../../../src/simulator/endpoints/nodes/node-power.ts'
import { CommandHarness } from '../../commands/fixtures/harness.ts'
import { readerOf } from '../../commands/fixtures/readers.ts'
import { makeShutdownRecord } from './shutdown-records.ts'

const atMs = Date.parse('2026-03-02T03:12:00Z')

let harness: CommandHarness
beforeEach(async () => {
  harness = await CommandHarness.open()
})
afterEach(() => harness.close())

function switchOff(): void {
  const { cluster } = harness.sim
  for (const node of cluster.nodes) cutPower(cluster, node)
}

const toPlainText = (text = ''): string =>
  splitTimestamps(text)
    .map((part) => (typeof part === 'string' ? part : part.text))
    .join('')

test('a cluster that was shut down says since when and why, and offers its start to those who may order it', async () => {
  await harness.power.saveShutdown('main', makeShutdownRecord(atMs))
  switchOff()

  const { error, actions } = await harness.say('vm list', 'admin')
  expect(error?.code).toBe('proxmox-unreachable')
  expect(toPlainText(error?.says)).toBe(
    'Cluster main does not answer because it was shut down on request, on 2 Mar, 03:12 UTC.',
  )
  expect(actions).toMatchObject([{ label: 'Start the cluster', line: 'cluster start' }])

  const spanish = await harness.say('estado', 'viewer', 'es')
  expect(spanish.error?.says).toContain('alguien pidió apagarlo')
  expect(spanish.actions).toBeUndefined()
})

test.for([
  ['was started', { phase: 'started' }],
  ['came back by hand', { backByHandAtMs: atMs + 3600_000 }],
  ['never told its nodes to stop', { phase: 'stopping', nodes: [] }],
] as const)('a cluster that %s has failed if it does not answer', async ([, changes]) => {
  await harness.power.saveShutdown('main', makeShutdownRecord(atMs, changes as object))
  switchOff()

  const { error } = await harness.say('status')
  expect(error).toMatchObject({ code: 'proxmox-unreachable', hint: 'doctor' })
})

test('the brief of a cluster that was shut down says so, and sends nobody to check the network', async () => {
  await harness.say('brief 07:00', 'admin')
  const [brief] = await harness.services.health.briefs()
  await harness.power.saveShutdown('main', makeShutdownRecord(atMs))
  switchOff()

  await postBrief(harness.services, readerOf(harness.services), brief!, 'monday')

  const { message } = [...harness.outbox.cards.values()].at(-1)!
  expect(message).toMatchObject({ title: 'Cluster main is shut down', text: expect.stringContaining('cluster start') })
})

test('status names a start that is still owed', async () => {
  await harness.power.saveShutdown('main', makeShutdownRecord(atMs))
  const { title, state, fields } = await harness.say('status')

  expect(title).toBe('Cluster main: 3 nodes online, not fully started after its shutdown')
  expect(state).toBe('warning')
  expect(toPlainText(fields?.find(({ name }) => name === 'Shutdown')?.value)).toBe(
    'The shutdown of 2 Mar, 03:12 UTC is not undone yet: `cluster start`',
  )
})

test('status says that a cluster which still answers is shutting down, while that job runs', async () => {
  const record = makeShutdownRecord(atMs)
  await harness.power.saveShutdown('main', record)
  const job = { id: record.shown.job, worker: 'cluster-shutdown', title: 'Shut down main' }
  Object.assign(harness.services.work, { listUnfinished: async () => [job] })

  expect(await harness.say('status')).toMatchObject({ title: 'Cluster main is shutting down', state: 'warning' })
  expect((await harness.say('estado', 'viewer', 'es')).title).toBe('El clúster main se está apagando')
})
