/** What the answers and the watcher say during and after Quorum's own acts. Win11 is under HA, and db is not. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { cutPower, powerOn } from '../../../src/simulator/endpoints/nodes/node-power.ts'
import { visibleText } from '../../card-text.ts'
import { Channel, fieldOf, tasksOf } from '../../cluster/guests/installation.ts'
import { DrillWorld } from '../../features/drills/world.ts'
import { isWholeRun } from '../../sample.ts'
import { until } from '../../until.ts'

let world: DrillWorld
const speed = 20
const sim = () => world.installation.sim.cluster

beforeAll(async () => {
  world = await DrillWorld.start({ approvals: { destroys: 0 } })
  const { installation, more } = world
  await world.startGuestWithoutHa(107, 'db')
  ;[world.chat] = await Promise.all([installation.bot('acts', more), installation.localWorker('acts', more)])
  sim().clock.setSpeed(speed)
})
afterAll(() => world?.close())

const type = (line: string, user?: string) => new Channel(world.chat, user).type(line)
const read = async (line: string): Promise<string> => visibleText(await type(line))
const isRunning = (vmid: number): boolean => sim().nodes.some(({ processes }) => processes.has(vmid))
const findRunningTask = (kind: string) => tasksOf(world.installation, kind).find(({ endtime }) => endtime === undefined)
const hasSwitched = () =>
  findRunningTask('qmigrate')?.lines.some((line) => line.endsWith('migration status: completed'))

/** Types a line, and holds the cluster's clock at the moment at which `isReached` becomes true. */
async function runUntil(line: string, isReached: () => unknown) {
  const { clock } = sim()
  const channel = new Channel(world.chat)
  clock.setSpeed(0)
  const ending = channel.type(line)
  const { message } = await channel.card(({ job, state }) => job !== undefined && state === 'running')
  await until(async () => {
    for (let i = 0; i < 10 && !isReached(); i++) await clock.advance(0.1)
    return isReached()
  }, line)

  const finish = () => {
    clock.setSpeed(speed)
    return ending
  }
  return { finish, cancel: () => type(`job cancel ${message.job}`, 'operator') }
}

test('a cancelled backup is no failure, and the answers say who cancelled it', async () => {
  const backup = await runUntil('backup run db', () => findRunningTask('vzdump'))
  await backup.cancel()
  await until(() => !findRunningTask('vzdump'), 'the stop')
  expect((await backup.finish()).title).toMatch(/^Cancelled/)

  expect(await read('why db')).toMatch(/Nothing to do.*operator cancelled its last task: vzdump/s)
  expect(await read('health backups')).not.toContain('last backup of')
  expect(await read('recap')).toContain('operator cancelled it')
})

test('a cancel after the switch lets the migration end, and the card reports the move', async () => {
  const migration = await runUntil('vm migrate db pve2 local:true', hasSwitched)
  let hasReadLog = false
  sim().intercept = async (call, carryOut) => {
    hasReadLog ||= call.path.endsWith('/log') && Number(call.params.limit) === 0
    return carryOut()
  }
  await migration.cancel()
  await until(() => hasReadLog, 'the decision on the stop')

  expect(await migration.finish()).toMatchObject({ state: 'warning', title: 'VM 107 (db) migrated to pve2' })
  expect(tasksOf(world.installation, 'qmigrate')).toMatchObject([{ exitstatus: 'OK' }])
  expect(await read('why db')).toMatch(/Last job.*Migrating.*requested by admin/)
})

test('a stop that the switch overtakes is reported as a move too', async () => {
  const migration = await runUntil('vm migrate db pve1 local:true', () => findRunningTask('qmigrate'))
  sim().intercept = async (call, carryOut) => {
    while (call.method === 'DELETE' && !world.node('pve1').processes.has(107)) await sim().clock.advance(0.5)
    return carryOut()
  }
  await migration.cancel()
  await until(() => !findRunningTask('qmigrate'), 'the stop')
  delete sim().intercept

  expect(await migration.finish()).toMatchObject({ state: 'warning', title: 'VM 107 (db) migrated to pve1' })
})

test('a VM in the middle of its reboot has not crashed', async () => {
  const reboot = await runUntil('vm reboot db', () => !isRunning(107))
  const [why, down] = [await read('why db'), await read('down')]
  await reboot.finish()

  expect(why).toMatch(/A job is working on it: “Reboot.*requested by admin/)
  expect(why).not.toMatch(/crashed|vm start/)
  expect(down).toMatch(/while a job works on them.*db.*requested by admin/)
})

test.runIf(isWholeRun)('a drill is named while its node and guests are down', async () => {
  const drill = await runUntil('drill run pve1 accept:db', () => !isRunning(107))
  const down = await read('down')
  await world.advanceUntil(() => world.node('pve1').power === 'off', 'the shutdown')
  const answers = [down, await read('status'), await read('why pve1'), await read('why db')]
  await drill.finish()

  for (const answer of answers) {
    expect(answer).toMatch(/drill.*requested by admin/i)
    expect(answer).not.toMatch(/no sign of a failure|should be running|node wake/)
  }
})

test('HA counts a VM as running during its live migration', async () => {
  await world.waitUntilHealthy()
  await type('ha unrule grupoHA')
  const migration = await runUntil('ha migrate Win11 pve2', () => findRunningTask('qmigrate'))
  const { title } = await type('ha status')
  await migration.finish()
  expect(title).toContain('1 of 1 guest running')
})

test('a guest that HA has stopped on request has its job', async () => {
  await type('vm stop Win11')
  await sim().clock.sleep(20)
  expect(fieldOf(await type('down'), 'Stopped on request')).toMatch(/Win11.*“Stop.*requested by admin/)
})

test('the shutdown of a node is named while it is off', async () => {
  await type('node shutdown pve3')
  for (const line of ['down', 'status', 'why pve3'])
    expect(await read(line)).toMatch(/Shut down node pve3”, requested by admin/)

  await type('node wake pve3')
  expect(await read('down')).not.toContain('pve3')
})

test.runIf(isWholeRun)('the reboot of a node is named for the guest that stays off', async () => {
  await type('node reboot pve1')
  for (const line of ['down', 'why db']) expect(await read(line)).toMatch(/Reboot node pve1”, requested by admin/)
})

test.runIf(isWholeRun)('a deleted guest is explained by the job that deleted it', async () => {
  await type('vm delete db')
  expect((await type('why db')).error).toMatchObject({
    code: 'guest-deleted',
    says: expect.stringMatching(/^db was deleted.*requested by admin/),
  })
})

test('none of this has opened an incident, and a later failure is not put down to a job', async () => {
  const posts = await world.chat.messages('ops')
  expect(posts.filter(({ message }) => message.incidentState).map(({ message }) => message.title)).toEqual([])

  cutPower(sim(), world.node('pve1'))
  await world.advanceUntil(() => !world.node('pve1').member, 'the loss')
  await sim().clock.sleep(20)
  expect(fieldOf(await type('down'), 'On request')).toBeUndefined()
})

async function powerOnByHand() {
  for (const node of sim().nodes) if (node.power === 'off') powerOn(sim(), node)
  await world.advanceUntil(() => sim().nodes.every(({ member }) => member), 'the return')
  await sim().clock.sleep(60)
}

test.runIf(isWholeRun)(
  'a guest that the shutdown of the cluster has stopped is missed once the nodes are back',
  async () => {
    await powerOnByHand()
    await type('vm start Win11')
    // HA then lists the guest as `started` throughout, just as after a `vm stop`.
    await type('ha disarm mode:ignore')
    expect((await type('cluster shutdown')).error).toBeUndefined()
    await world.advanceUntil(() => sim().nodes.every(({ power }) => power === 'off'), 'the shutdown')

    await powerOnByHand()

    for (const line of ['status', 'down'])
      expect(fieldOf(await type(line), 'Stopped, but should be running')).toContain('Win11')
  },
)
