/** Jobs that run at the same moment share nodes, names, storages and the locks of Proxmox. */
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest'
import { fail } from '../../../src/simulator/base/fault.ts'
import { findBacking } from '../../../src/simulator/model/storages.ts'
import type { LocalWorker } from '../../fixtures/bot-and-worker.ts'
import { TestInstallation, until } from '../../fixtures/test-installation.ts'
import type { Chat } from '../../fixtures/web-chat.ts'
import { Channel, fieldOf, guestsOf, tasksOf } from './installation.ts'

let installation: TestInstallation
let chat: Chat
let workers: LocalWorker[]

const done = (line: string) => new Channel(chat).done(line)
const named = (prefix: string) => guestsOf(installation).filter(({ name }) => name.startsWith(prefix))
const countNodes = (prefix: string) => new Set(named(prefix).map(({ node }) => node)).size
const waitForRetry = (channel: Channel) => channel.card(({ text = '' }) => text.includes('tries again'))
const stopWorkers = () => Promise.all(workers.map((worker) => worker.close()))

async function startWorkers(): Promise<void> {
  const start = () => installation.localWorker('at-once', {}, { tempo: 10 })
  workers = [await start(), await start()]
}

function storage(name: string) {
  const { cluster } = installation.sim
  const node = cluster.nodes[0]!
  return findBacking(cluster, node, node.config.storages.get(name)!)!
}

beforeAll(async () => {
  installation = await TestInstallation.start({ speed: 50 })
  chat = await installation.bot('at-once')
  await startWorkers()
})
afterEach(() => {
  delete installation.sim.cluster.intercept
  for (const name of ['local-lvm', 'Storage']) Object.assign(storage(name), { lockSeconds: 0, lockedUntil: 0 })
})
afterAll(() => installation.close())

test('three large VMs at once go to three nodes', async () => {
  await Promise.all([1, 2, 3].map((n) => done(`vm create big${n} memory:24G disk:1G`)))
  expect(countNodes('big')).toBe(3)
})

test('two migrations at once go to two nodes', async () => {
  await Promise.all([1, 2].map((n) => done(`vm create moved${n} node:pve1 memory:8G disk:1G start:true`)))
  await Promise.all([1, 2].map((n) => done(`vm migrate moved${n}`)))
  expect(countNodes('moved')).toBe(2)
})

test('five clones at once on a slow storage give five VMs, and no task times out', async () => {
  storage('local-lvm').lockSeconds = 6
  await Promise.all([1, 2, 3, 4, 5].map((n) => done(`vm create five${n} template:9000 start:false`)))
  expect(tasksOf(installation, 'qmclone').map(({ exitstatus }) => exitstatus)).toEqual(Array(5).fill('OK'))
})

test.each([
  ['twin', 'vm create twin disk:1G', 'vm clone 9000 twin'],
  ['same', 'vm set big1 name:same', 'vm set big2 name:same'],
])('the second guest named %s is asked about, and its result says so', async (_name, ...lines) => {
  const cards = await Promise.all(lines.map(done))
  const results = cards.map((card) => `${card.decisions.length} ${fieldOf(card, 'Same name as')}`)
  expect(results.sort()).toEqual(['0 undefined', expect.stringMatching(/^1 VMID \d+$/)])
})

test('a question keeps its node while another VM goes there', async () => {
  const channel = new Channel(chat)
  await chat.say('admin', 'vm create twin memory:8G disk:1G', channel.name)
  const question = await channel.card(({ state }) => state === 'waiting')
  const node = fieldOf(question.message, 'Node')
  await done(`vm create rival node:${node} memory:40G disk:1G`)

  await chat.click('admin', question.id, 'confirm')
  expect((await channel.card(({ state }) => state === 'ok')).message.title).toContain(`created on ${node}`)
})

test.each([
  ['local-lvm', 'patient1', 'vm clone 9000 patient1'],
  ['Storage', 'patient2', 'vm create patient2 disk:1G storage:Storage'],
])('a job outlasts the lock of %s and a restart of its worker', async (locked, name, line) => {
  storage(locked).lockedUntil = Infinity
  const channel = new Channel(chat)
  const ending = channel.done(line)
  await channel.card(({ text = '' }) => text.includes('attempt 3'))

  await stopWorkers()
  storage(locked).lockedUntil = 0
  await startWorkers()
  await ending
  expect(named(name)).toHaveLength(1)
})

test('a job that waits for a lock can be cancelled, and leaves nothing', async () => {
  storage('local-lvm').lockedUntil = Infinity
  const channel = new Channel(chat)
  const ending = channel.type('vm clone 9000 never')
  await chat.click('admin', (await waitForRetry(channel)).id, 'cancel')

  expect(fieldOf(await ending, 'Left on the cluster')).toMatch(/^nothing/i)
  expect(named('never')).toEqual([])
})

test("a job that waits for a lock doesn't show its failed attempt as an error or as a finished step", async () => {
  storage('Storage').lockedUntil = Infinity
  const channel = new Channel(chat)
  const ending = channel.done('vm create retried disk:1G storage:Storage')
  const { log = [], progress } = (await waitForRetry(channel)).message
  storage('Storage').lockedUntil = 0
  await ending

  expect(log.join('\n')).not.toContain('TASK ERROR')
  // The bar is still at the start of the step.
  expect(progress!.percent).toBe(Math.round(((progress!.step - 1) / progress!.of) * 100))
})

test("a setting is sent again after a timeout of the guest's lock", async () => {
  let writeCount = 0
  installation.sim.cluster.intercept = (call, carryOut) => {
    if (call.method === 'GET' || ++writeCount > 1) return carryOut()
    throw fail(`can't lock file '/var/lock/qemu-server/lock-${named('big3')[0]!.vmid}.conf' - got timeout`)
  }
  await done('vm set big3 cores:2')
  expect(writeCount).toBe(2)
})

async function createDeafVm(name: string): Promise<void> {
  await done(`vm create ${name} disk:1G start:true`)
  named(name)[0]!.process!.shutdownSeconds = 100_000
}

const findTask = (type: string, name: string) =>
  tasksOf(installation, type).find(({ id }) => id === String(named(name)[0]!.vmid))

test.each(['shutdown', 'reboot'])('a stop cancels a %s that hangs', async (action) => {
  const name = `deaf-${action}`
  await createDeafVm(name)
  const overruled = new Channel(chat).type(`vm ${action} ${name} timeout:3600`)
  await until(() => findTask(`qm${action}`, name), 'the task')

  await done(`vm stop ${name}`)
  expect(await overruled).toMatchObject({ state: 'warning', title: expect.stringContaining('Cancelled') })
  expect(named(name)[0]!.process).toBeUndefined()
})

test('a stop of one guest lets the shutdown of the others go on', async () => {
  await Promise.all(['herd1', 'herd2'].map(createDeafVm))
  const vmids = named('herd').map(({ vmid }) => vmid)
  const shutdown = new Channel(chat).type(`vm shutdown vmids:${vmids.join()} timeout:3600`)
  await until(() => findTask('qmshutdown', 'herd1'), 'the task')
  await done('vm stop herd1')
  expect(findTask('qmshutdown', 'herd2')!.exitstatus).toBeUndefined()
  await done('vm stop herd2')

  expect((await shutdown).table?.rows).toContainEqual([
    expect.stringContaining('herd1'),
    expect.stringContaining('forced stop'),
    '',
  ])
})

test('a stop reaches HA while its shutdown still runs', async () => {
  await createDeafVm('managed')
  await done('ha add managed')
  const shutdown = done('vm shutdown managed timeout:200')
  await until(() => findTask('qmshutdown', 'managed'), 'the task')

  await Promise.all([done('vm stop managed'), shutdown])
  expect(tasksOf(installation, 'hastop')).toHaveLength(2)
})
