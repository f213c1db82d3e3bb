/** How a drill reads the cluster, keeps its time and probes its guests. */
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { afterEach, expect, test, vi } from 'vitest'
import { sumUnansweredSeconds } from '../../../src/features/drills/downtime-probes.ts'
import type { WatcherSnapshot } from '../../../src/features/drills/drills.ts'
import { DrillObserver, readSurvivors, snapshotOfWatcher } from '../../../src/features/drills/job/observe.ts'
import { ProxmoxClock } from '../../../src/features/drills/proxmox-clock.ts'
import { probe } from '../../../src/features/watch/signals/probes.ts'

afterEach(() => vi.useRealTimers())

const realCluster = { intervalMs: 1050, hasRealClock: true }

/** An observer of a cluster that notes each request. The guests 1 to 30 run on pve2. */
function observe(
  seen: WatcherSnapshot | undefined,
  polling = realCluster,
  nodeTime = () => 1000,
  tasks: object[] = [],
) {
  const asked: string[] = []
  const answer = (name: string, value: unknown) => async () => {
    asked.push(name)
    return typeof value === 'function' ? value() : value
  }
  const proxmox = {
    nodeTime: answer('time', nodeTime),
    clusterTasks: answer('tasks', tasks),
    guestState: answer('state', { status: 'running', uptime: 5 }),
    clusterStatus: answer('look', { members: [{ name: 'pve2', online: true }] }),
    haStatus: answer('look', []),
    managerStatus: answer('look', { lrms: {}, services: {} }),
  }
  const drills = { polling, watcherSnapshot: async () => seen }
  const guests = Array.from({ length: 30 }, (_, i) => ({ sid: `vm:${i + 1}`, vmid: i + 1, kind: 'qemu' as const }))
  const context = { payload: { node: 'pve1' }, job: { cluster: 'main' }, proxmox, drills }
  return { asked, observer: new DrillObserver(context as never, guests) }
}

const services = Object.fromEntries(
  Array.from({ length: 30 }, (_, i) => [`vm:${i + 1}`, { node: 'pve2', state: 'started' }]),
)

test('with a watcher a drill sends less than one request a second, and still sees every guest', async () => {
  vi.useFakeTimers({ toFake: ['performance'] })
  const { asked, observer } = observe({ quorate: true, online: ['pve2'], leaving: [], services })
  for (let i = 0; i < 400; i++) {
    await observer.takeSnapshot()
    vi.advanceTimersByTime(250)
  }
  expect(asked.length).toBeLessThan(100)
  expect(new Set(asked)).toEqual(new Set(['time', 'state', 'tasks']))
  const snapshot = await observer.takeSnapshot()
  expect(Object.keys(snapshot.running)).toHaveLength(30)
  expect(snapshot.now).toBeCloseTo(1000, -1)
})

test('a guest whose start task still runs or has failed has not recovered', async () => {
  const start = { type: 'qmstart', node: 'pve2', starttime: 990 }
  const tasks = [
    { ...start, id: '1' },
    { ...start, id: '2', exit: 'got timeout' },
    { ...start, id: '3', exit: 'OK' },
  ]
  const seen = { quorate: true, online: ['pve2'], leaving: [], services }
  const { observer } = observe(seen, { ...realCluster, intervalMs: 0 }, () => 1000, tasks)

  for (let round = 0; round < 200; round++) await observer.takeSnapshot()

  const { running } = await observer.takeSnapshot()
  expect(Object.keys(services).filter((sid) => !running[sid])).toEqual(['vm:1', 'vm:2'])
})

test('without a watcher it reads the cluster itself', async () => {
  const { asked, observer } = observe(undefined)
  expect(await observer.takeSnapshot()).toMatchObject({ online: ['pve2'], quorate: true })
  expect(asked.filter((one) => one === 'look')).toHaveLength(3)
})

const manager = {
  quorate: true,
  nodes: { pve1: 'online', pve2: 'online', pve3: 'fence' },
  lrms: {
    pve1: { mode: 'restart', state: 'wait_for_agent_lock' },
    pve2: { mode: 'active', state: 'wait_for_agent_lock' },
    pve3: { mode: 'maintenance', state: 'active' },
    pve4: { mode: 'shutdown', state: 'active' },
  },
  services: { 'vm:1': { node: 'pve2', state: 'started' }, 'vm:2': { node: 'pve1', state: 'stopped' } },
}
const status = { members: ['pve1', 'pve2', 'pve3', 'pve4'].map((name) => ({ name, online: name !== 'pve4' })) }

test("in the watcher's snapshot, a node only counts as online once HA has seen it too", () => {
  const ha = [{ type: 'service', sid: 'vm:1', node: 'pve2', state: 'started' }]
  const tasks = [{ type: 'qmstart' }]

  expect(snapshotOfWatcher({ ha, status, manager, tasks } as never)).toEqual({
    quorate: true,
    online: ['pve1', 'pve2'],
    leaving: ['pve1', 'pve3', 'pve4'],
    awaitingLock: ['pve2'],
    services: { 'vm:1': { node: 'pve2', state: 'started' } },
    tasks,
  })
  expect(snapshotOfWatcher({ status, manager } as never)).toBeUndefined()
})

test('the cluster is read through the other nodes, and has no quorum if HA says so', async () => {
  const proxmox = {
    clusterStatus: vi.fn(async () => status),
    haStatus: vi.fn(async () => [{ type: 'quorum', quorate: false }]),
    managerStatus: vi.fn(async () => manager),
  }

  expect(await readSurvivors(proxmox as never, 'pve4')).toMatchObject({ quorate: false })
  for (const read of Object.values(proxmox)) expect(read.mock.calls).toMatchObject([[{ avoid: ['pve4'] }]])
})

test('what the watcher saw is dated to the time when it read the cluster', async () => {
  vi.useFakeTimers({ toFake: ['performance'] })
  const { observer } = observe({ quorate: true, online: ['pve2'], leaving: [], services, ageMs: 2000 })

  expect(await observer.takeSnapshot()).toMatchObject({ now: 1000, seenAt: 998 })
})

test('the speed of a simulated clock is known after two readings; a real clock is as fast as ours', () => {
  for (const [isReal, now] of [
    [false, 1200],
    [true, 1102],
  ] as const) {
    const clock = new ProxmoxClock(isReal)
    clock.read(1000, 0)
    clock.read(1100, 2000)
    expect(clock.now(4000)).toBe(now)
  }
})

test('a past moment lies between the readings of a simulated clock, even before its speed was known', () => {
  const clock = new ProxmoxClock(false)
  clock.read(1000, 0)
  expect(clock.now(400)).toBe(1000.4)

  clock.read(1040, 800)
  clock.read(1048, 1600)
  expect([400, 800, 1200].map((ms) => clock.timeAt(ms))).toEqual([1020, 1040, 1044])
})

test('the whole seconds that a real clock shows do not distort the time between two past moments', () => {
  const clock = new ProxmoxClock(true)
  clock.read(1000, 900)
  clock.read(1006, 6000)
  expect(clock.timeAt(5000) - clock.timeAt(1000)).toBe(4)
})

test('the uptime of a guest is right although the simulated clock has changed its speed', async () => {
  vi.useFakeTimers({ toFake: ['performance'] })
  const times = [1000, 1600]
  const one = { 'vm:1': { node: 'pve2', state: 'started' } }
  const seen = { quorate: true, online: ['pve2'], leaving: [], services: one }
  const { observer } = observe(seen, { intervalMs: 150, hasRealClock: false }, () => times.shift()!)
  await observer.takeSnapshot()
  vi.advanceTimersByTime(300)
  expect(await observer.takeSnapshot()).toMatchObject({ now: 1600, running: { 'vm:1': { uptime: 5 } } })
})

test('a probe is silent from the first failed question to the next answer', () => {
  const at = (ms: number, isAnswered: boolean) => ({ at: ms, answers: { 'vm:1': isAnswered } })
  expect(
    sumUnansweredSeconds('vm:1', [at(0, true), at(500, false), at(250, false), at(750, true), at(1000, false)]),
  ).toBe(500)
  expect(sumUnansweredSeconds('vm:1', [at(0, true), at(250, true)])).toBe(0)
  const twice = [at(0, false), at(100, true), at(200, false), at(250, true), at(300, false), at(320, false)]
  expect(sumUnansweredSeconds('vm:1', twice)).toBe(170)
})

test('a probe follows no redirect, and connects to no forbidden address, not even by a name', async () => {
  let asked = 0
  const server = createServer((_, response) => {
    asked += 1
    response.writeHead(302, { location: 'http://127.0.0.1:1/' }).end()
  })
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  const { port } = server.address() as AddressInfo
  const [yes, no] = [() => true, (address: string) => !/^(?:127\.|::1$)/.test(address)]
  expect(await probe({ http: `http://localhost:${port}/` }, yes)).toBe(true)
  expect(await probe({ tcp: { host: '127.0.0.1', port } }, yes)).toBe(true)
  const before = asked
  for (const at of [
    { http: `http://localhost:${port}/` },
    { http: `http://127.0.0.1:${port}/` },
    { tcp: { host: 'localhost', port } },
    { tcp: { host: '127.0.0.1', port } },
  ]) {
    expect(await probe(at, no), JSON.stringify(at)).toBe(false)
  }
  expect(asked).toBe(before)
  server.close()
})
