/** Drills on a node that boots slowly or never finishes, with the watcher and its incidents. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import type { Message } from '../../../src/core/message.ts'
import { PveFault } from '../../../src/simulator/base/fault.ts'
import type { BootGaps } from '../../../src/simulator/model/boot.ts'
import { visibleText } from '../../card-text.ts'
import { drawBootGaps } from '../../fixtures/boot-gaps.ts'
import { inWholeRun, isWholeRun } from '../../sample.ts'
import { Caller } from '../../simulator/calls.ts'
import { until } from '../../until.ts'
import { DrillWorld, hasAction } from './world.ts'

const wholeRunTest = test.runIf(isWholeRun)

let world: DrillWorld

/** Besides VM 100 under HA, pve1 runs db1 and, with `onboot`, app1. off1 has `onboot` and is off. */
beforeAll(async () => {
  world = await DrillWorld.start()
  const { installation, more } = world
  await new Caller(installation.sim).begin('POST', '/nodes/pve1/qemu', { vmid: 203, name: 'off1', agent: 1, onboot: 1 })
  await world.startGuestWithoutHa(201, 'db1')
  await world.startGuestWithoutHa(202, 'app1')
  world.node('pve1').config.guests.get(202)!.keys.onboot = '1'
  await world.waitUntilHealthy()

  world.chat = await installation.bot('boot', more)
  await installation.localWorker('boot', more)
  installation.sim.cluster.clock.setSpeed(50)
})
afterAll(() => world?.close())

const listRunning = (): number[] => [...world.node('pve1').processes.keys()].sort()
const ask = (line: string): Promise<Message> => world.answerTo(line, ({ state }) => !/queued|running/.test(state))
const allGaps = (seconds: number): BootGaps => ({ vote: seconds, api: seconds, ha: seconds, startall: seconds })

async function runDrill(kind: string, gaps: Partial<BootGaps>): Promise<{ end: Message; thread: Message[] }> {
  await world.waitUntilHealthy()
  world.node('pve1').bootGaps = gaps
  const card = await world.orderDrill(`drill run pve1 kind:${kind} accept:db1,app1`)
  return { end: (await world.endOf(card)).message, thread: await world.thread(card) }
}

test.each<[string, BootGaps]>([
  ['power', drawBootGaps(1)],
  ...inWholeRun<[string, BootGaps]>(
    ['shutdown', allGaps(0)],
    ['shutdown', allGaps(180)],
    ['network', drawBootGaps(2)],
    ['reboot expect:nothing', drawBootGaps(3)],
  ),
])('%s with the gaps %o: the drill passes, the guests end as they began, and nobody is paged', async (kind, gaps) => {
  const { end, thread } = await runDrill(kind, gaps)

  expect(end.title, visibleText(end)).toMatch(/^Drill passed/)
  expect(listRunning()).toEqual([100, 201, 202])
  expect(thread.filter(({ title }) => title.startsWith('Please power on'))).toEqual([])
  const messages = (await world.chat.messages('ops')).map(({ message }) => message)
  expect(messages.filter(({ incident, state }) => incident && state !== 'info').map(visibleText)).toEqual([])
})

test('a failed drill keeps its report, and the guest that it left off is down until it runs', async () => {
  const { cluster } = world.installation.sim
  cluster.intercept = (call, carryOut) => {
    const hasRebooted = world.node('pve1').processes.has(203)
    if (hasRebooted && call.path.endsWith('/201/status/current')) throw new PveFault(500, 'ipcc_send_rec failed')
    return carryOut()
  }
  const { end } = await runDrill('shutdown', {})
  delete cluster.intercept

  expect(end.state).toBe('failed')
  expect(visibleText(end)).toContain('off1 (vm:203) was off before the drill and is running now')
  expect(hasAction(end, 'retry')).toBe(false)
  expect(end.actions?.map(({ line }) => line)).toEqual(expect.arrayContaining(['vm start 201', 'vm shutdown 203']))

  const report = await ask('drill report')
  expect(report.title).toMatch(/^Drill failed: node pve1 shut down, Win11 (?:started|answers again); downtime \d/)
  expect(visibleText(report)).toContain('ipcc_send_rec failed')
  expect((await ask('drill history')).title).toContain('the newest failed')
  expect(visibleText(await ask('recap'))).toMatch(/run a drill on node pve1.*failed/)

  const down = await ask('down')
  expect(down.state).toBe('failed')
  expect(visibleText(down)).toContain('Stopped, but should be running: VM 201 (db1)')
  expect(await ask('why db1')).toMatchObject({ state: 'failed', text: expect.stringContaining('before a drill') })
  const status = await ask('status')
  expect(status.state).not.toBe('ok')
  expect(visibleText(status)).toContain('db1')

  const caller = new Caller(world.installation.sim)
  await caller.begin('POST', '/nodes/pve1/qemu/203/status/stop', {})
  await caller.begin('POST', '/nodes/pve1/qemu/201/status/start', {})
  await world.chat.card(
    ({ incident, state, title }) => !!incident && state === 'ok' && /db1/.test(title),
    'the end of the incident',
    'ops',
  )
  await until(() => !listRunning().includes(203), 'off1 to stop')
  expect((await ask('down')).state).toBe('ok')
})

wholeRunTest('a boot that never gets its API fails the drill with that cause', async () => {
  const { end } = await runDrill('power', { api: Number.POSITIVE_INFINITY })

  expect(end.error).toMatchObject({ code: 'boot-stalled', says: expect.stringContaining('its API does not answer') })
  expect(visibleText(end)).toContain('off1 (vm:203) was off before the drill')
  expect((await ask('drill report')).title).toMatch(
    /^Drill failed: node pve1 lost power, Win11 (?:started|answers again); downtime \d/,
  )

  world.node('pve1').bootGaps = {}
  await world.advanceUntil(() => listRunning().includes(203), 'the end of the boot')
  expect(visibleText(await ask('down'))).toMatch(/Stopped, but should be running: .*VM 201 \(db1\)/s)
})
