/**
 * The way of an alert, through a real bot, worker and Redis. A simulated node loses power, the channels get the
 * incident's card, a user acknowledges it, the failover is reported on it, and it ends when the node is back.
 *
 * The tests are the steps of one story and must run in order. The cluster's clock only moves when a step advances it.
 */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { readLastPoll, readStoredState } from '../../src/features/watch/event-log.ts'
import type { WatchState } from '../../src/features/watch/state.ts'
import { cutPower, powerOn } from '../../src/simulator/endpoints/nodes/node-power.ts'
import { nodeByName, type SimCluster } from '../../src/simulator/model/model.ts'
import type { LocalWorker } from '../fixtures/bot-and-worker.ts'
import { type LocalBot, TestInstallation, until } from '../fixtures/test-installation.ts'
import { Caller } from '../simulator/calls.ts'

let installation: TestInstallation
let cluster: SimCluster
let store: Parameters<typeof readLastPoll>[0]
let chat: LocalBot
let worker: LocalWorker | undefined

const labTime = () => Math.round(cluster.clock.now() * 1000)

function buildSettings() {
  const { sim, folder } = installation
  const tokens = { read: sim.readToken, act: sim.token }
  return {
    clusters: [{ name: 'main', endpoints: sim.endpoints, tokens, tls: { ca: `${folder}/ca.pem` }, poll: '250ms' }],
    channels: [
      { cluster: 'main', post: ['web:ops'] },
      { cluster: 'main', post: ['web:guardia'], language: 'es' },
    ],
  }
}

/**
 * Replaces the worker with one that continues from what is stored in Redis. This also saves time, because a new watcher
 * reads the task list within two seconds, and a running one takes up to ten.
 */
async function replaceWorker(): Promise<void> {
  await worker?.close()
  worker = await installation.localWorker('alert', buildSettings(), { labTime })
}

async function advanceUntil(holds: () => boolean): Promise<void> {
  for (let seconds = 0; seconds < 600 && !holds(); seconds++) await cluster.clock.advance(1)
  expect(holds()).toBe(true)
}

const node = (name: string) => nodeByName(cluster, name)!
const readHaService = () => node('pve1').config.ha.manager.service_status?.['vm:100']

const waitForCard = (title: RegExp, channel = 'ops') =>
  chat.card((card) => card.incidentState !== undefined && title.test(card.title), `the card ${title}`, channel)
const waitForReply = (title: RegExp) =>
  chat.card((reply, { threadId }) => threadId !== undefined && title.test(reply.title), `the reply ${title}`, 'ops')

beforeAll(async () => {
  installation = await TestInstallation.start({ speed: 0, grant: 'administrator' })
  cluster = installation.sim.cluster

  // `web` is under HA and prefers pve3, then pve2. `db` starts with pve3. The other two have no part in the failure.
  const admin = new Caller(installation.sim)
  await admin.begin('POST', '/nodes/pve3/qemu', { vmid: 100, name: 'web', scsi0: 'Storage:8' })
  await admin.begin('POST', '/nodes/pve3/qemu', { vmid: 101, name: 'db', onboot: 1, start: 1 })
  await admin.begin('POST', '/nodes/pve3/qemu', { vmid: 102, name: 'archive' })
  await admin.begin('POST', '/nodes/pve2/qemu', { vmid: 103, name: 'mail', start: 1 })
  await cluster.clock.advance(30)
  await admin.call('POST', '/cluster/ha/resources', { sid: 'vm:100', state: 'started' })
  const rule = { rule: 'web', type: 'node-affinity', resources: 'vm:100', nodes: 'pve3:3,pve2:2,pve1:1' }
  await admin.call('POST', '/cluster/ha/rules', rule)
  await cluster.clock.advance(60)
  expect(readHaService()).toMatchObject({ state: 'started', node: 'pve3' })

  chat = await installation.bot('alert', buildSettings(), { labTime })
  await replaceWorker()
  store = { ...installation.openKeyspace('alert'), cluster: 'main' }
  const knowsGuests = async () => (await readStoredState<WatchState>(store)).state?.faults !== undefined
  await until(knowsGuests, 'the watcher to see the healthy cluster')
})
afterAll(() => installation.close())

let cutAtSeconds: number

test('when a node loses power, each channel gets a card that names the guests which ran on it', async () => {
  cutAtSeconds = cluster.clock.now()
  cutPower(cluster, node('pve3'))
  await cluster.clock.advance(10)

  const { message } = await waitForCard(/^Node pve3 offline: 2 VMs affected$/)
  expect(message).toMatchObject({
    state: 'failed',
    incidentState: 'open',
    text: expect.stringMatching(/^web and db are down or unreachable since/),
    event: { kind: 'node.lost', cluster: 'main', node: 'pve3', severity: 'critical' },
  })
  expect(message.actions?.[0]).toMatchObject({ id: 'ack', label: 'Acknowledge' })
  await waitForCard(/^Nodo pve3 fuera de línea: afecta a 2 VM/, 'guardia')
})

test('a viewer cannot acknowledge it', async () => {
  expect(await chat.answerTo('viewer', 'incident ack', 'ops')).toMatchObject({ error: { code: 'not-allowed' } })
})

test('an operator acknowledges it with the button, and both channels show who', async () => {
  await cluster.clock.advance(20)
  await chat.click('operator', (await waitForCard(/pve3/)).id, 'ack')

  const { message } = await waitForCard(/ · acknowledged by operator$/)
  expect(message).toMatchObject({ state: 'failed', incidentState: 'acknowledged' })
  await waitForCard(/ · reconocido por operator$/, 'guardia')
})

test('a colleague who acknowledges it too is told who was first', async () => {
  const answer = await chat.answerTo('admin', 'incident ack')
  expect(answer).toMatchObject({ error: { code: 'already-acknowledged' } })
  expect(JSON.stringify(answer)).toContain('operator')
})

test('the failover is reported in the thread and on the card, with the downtime', async () => {
  await advanceUntil(() => readHaService()?.state === 'fence')
  await waitForReply(/^HA is fencing node pve3$/)
  await advanceUntil(() => readHaService()?.node === 'pve2')
  await waitForReply(/^HA restarts VM 100 \(web\) on pve2$/)

  const findStart = () => node('pve2').tasks.find(({ type, id }) => type === 'qmstart' && id === '100')
  await advanceUntil(() => findStart()?.endtime !== undefined)
  await cluster.clock.advance(20)
  await replaceWorker()

  const { message } = await waitForReply(/^VM 100 \(web\) started on pve2; downtime/)
  const [, minutes = 0, seconds = 0, uncertainty] = /(?:(\d+) min )?(?:(\d+) s )?\(± (\d+) s\)/.exec(message.title)!
  const trueSeconds = findStart()!.endtime! - cutAtSeconds
  const errorSeconds = Math.floor(Math.abs(Number(minutes) * 60 + Number(seconds) - trueSeconds))
  expect(errorSeconds).toBeLessThanOrEqual(Number(uncertainty))
  await waitForCard(/^Node pve3 offline: 1 VM affected, 1 VM recovered elsewhere · acknowledged by operator$/)
})

test('it ends when the node is back and its guests run, and has had one card throughout', async () => {
  powerOn(cluster, node('pve3'))
  await advanceUntil(() => readHaService()?.state === 'migrate')
  await waitForReply(/^Node pve3 is online again$/)
  await advanceUntil(() => node('pve3').processes.has(100) && node('pve3').processes.has(101))
  await cluster.clock.advance(30)
  await replaceWorker()
  await until(async () => (await readLastPoll(store))?.view.awaitedBoots === undefined, 'the end of the boot')
  // An incident reads its guests again after six seconds on either clock.
  await cluster.clock.advance(6)

  const { id, message } = await waitForCard(/^Resolved: node pve3 was offline for \d+ min/)
  expect(message).toMatchObject({ state: 'ok', incidentState: 'resolved' })
  expect(message.text).toMatch(/ are running\. Downtime: db .*, web .*\. Acknowledged after 2\d s by operator\.$/)
  await waitForReply(/^Resolved automatically$/)
  await waitForReply(/^VM 100 \(web\) failed back to pve3$/)

  const cards = (await chat.messages('ops')).filter((listed) => listed.message.incidentState !== undefined)
  expect(cards.map((card) => card.id)).toEqual([id])
})
