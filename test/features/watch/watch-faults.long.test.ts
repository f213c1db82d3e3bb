import { Agent, request } from 'node:https'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { createWatcher } from '../../../src/app/features/watch/watch.ts'
import type { ClusterEvent } from '../../../src/core/cluster-events.ts'
import { applyEvents } from '../../../src/features/incidents/apply-events.ts'
import type { Incident } from '../../../src/features/incidents/incidents.ts'
import { EventLog } from '../../../src/features/watch/event-log.ts'
import type { WatchState } from '../../../src/features/watch/state.ts'
import type { Watcher } from '../../../src/features/watch/watcher.ts'
import { createProxmox } from '../../../src/proxmox/client.ts'
import { cutNetwork, healNetwork } from '../../../src/simulator/endpoints/nodes/node-power.ts'
import { type RunningSim, startSim } from '../../../src/simulator/sim.ts'
import { addGuest } from '../../cluster/ha/recorded-site.ts'
import { TestRedis } from '../../fixtures/test-redis.ts'
import { type Authority, createAuthority, startNode, type TestNode } from '../../proxmox/server.ts'

/** The simulated cluster behind proxies that can refuse connections and falsify answers. */
let sim: RunningSim
let doors: TestNode[]
let isShut: (door: number) => boolean = () => false
let isTokenRefused = false
let spoilt: (place: number, url: string) => string | undefined = () => undefined

let watcher: Watcher
let log: EventLog<WatchState>
let cursor = 0
/** How far our clock is ahead of the cluster's. */
let aheadMs = 0
const closers: (() => unknown)[] = []
const beat = 2

beforeAll(async () => {
  const [testRedis, authority, started] = await Promise.all([
    TestRedis.start(),
    createAuthority(),
    startSim({ port: 0, seed: 1, speed: 0 }),
  ])
  sim = started
  doors = await Promise.all(sim.endpoints.map((endpoint, i) => door(authority, endpoint, i)))
  const { secret, id } = sim.readToken
  const nowMs = () => Math.round(sim.cluster.clock.now() * 1000)
  const proxmox = createProxmox({
    cluster: 'main',
    endpoints: doors.map(({ url }) => url),
    auth: { token: { id, secret } },
    tls: { ca: authority.ca },
    now: nowMs,
  })
  const keyspace = testRedis.newKeyspace()
  log = new EventLog<WatchState>({ ...keyspace, subscriber: testRedis.connection(), cluster: 'main' })
  const began = nowMs()
  watcher = createWatcher({
    cluster: 'main',
    log,
    proxmox,
    pollMs: beat * 1000,
    holder: 'one',
    clock: { now: () => nowMs() + aheadMs, steady: () => nowMs() - began },
    warn: () => {},
  })
  closers.push(
    () => watcher.stop(),
    () => proxmox.close(),
    ...doors.map((one) => () => one.close()),
    () => sim.close(),
    () => testRedis.close(),
  )
  const { config } = sim.cluster.nodes[0]!
  for (let i = 0; i < 40; i++) {
    const node = i === 0 ? 'pve3' : `pve${(i % 2) + 1}`
    const about = { vmid: 200 + i, node, name: `vm${i}`, cores: 1, gigabytes: 1, running: true }
    // Without a disk nothing keeps it from starting anywhere.
    addGuest(sim.cluster, config, about).keys = { name: about.name, memory: '64', cores: 1 }
    config.ha.resources.set(sid(i), { sid: sid(i), type: 'vm', keys: { state: 'started' } })
  }
  await sim.cluster.clock.advance(60)
  expect(await pass(20)).toEqual([])
})
afterAll(async () => {
  for (const close of closers) await close()
})

const sid = (i: number) => `vm:${200 + i}`

async function door(authority: Authority, endpoint: string, place: number): Promise<TestNode> {
  const agent = new Agent({ keepAlive: true, ca: sim.ca })
  closers.push(() => agent.destroy())
  return startNode(authority, {
    handler(hit, response) {
      if (isShut(place)) return void hit.socket.destroy()
      if (isTokenRefused) return void response.writeHead(401, 'Authentication failed!').end()
      const nonsense = hit.url.includes('/cluster/') ? spoilt(place, hit.url) : undefined
      if (nonsense !== undefined) {
        return void response.writeHead(200, { 'content-type': 'application/json;charset=UTF-8' }).end(nonsense)
      }
      const { authorization } = hit.headers
      request(`${endpoint}${hit.url}`, { agent, method: hit.method, headers: { authorization } }, (answer) => {
        response.writeHead(answer.statusCode ?? 500, answer.headers)
        answer.pipe(response)
      })
        .on('error', () => hit.socket.destroy())
        .end()
    },
  })
}

/** Lets so many seconds pass, looking on the way; what was told. */
async function pass(seconds: number, each: () => void = () => {}): Promise<ClusterEvent[]> {
  const told: ClusterEvent[] = []
  for (let i = 0; i < seconds; i += beat) {
    each()
    await sim.cluster.clock.advance(beat)
    await watcher.pollOnce()
    for (const { event, cursor: next } of await log.read(cursor)) {
      told.push(event)
      cursor = next
    }
  }
  return told
}

/** The guests' states as the manager has them, until its own next word on them. */
function setStates(guests: readonly string[], state: string): void {
  const { manager } = sim.cluster.nodes[0]!.config.ha
  const services = manager.service_status ?? {}
  for (const guest of guests) services[guest] = { ...services[guest]!, state }
}

const names = (events: readonly ClusterEvent[]) =>
  events.map(({ kind, guest, node }) => `${kind} ${guest ?? node ?? ''}`)

test('forty guests that fail at once cause forty events, but one incident with a few lines and one alert', async () => {
  const guests = Array.from({ length: 40 }, (_, i) => sid(i))
  setStates(guests, 'error')
  const failed = await pass(20)
  expect(names(failed).sort()).toEqual(guests.map((guest) => `guest.error ${guest}`).sort())
  const context = { now: Date.now(), severities: {}, makeId: (value: unknown) => JSON.stringify(value) }
  const incidents: Incident[] = applyEvents([], failed, context)
  expect(incidents).toMatchObject([{ alerts: 1, severity: 'critical' }])
  expect(new Set(incidents[0]!.timeline.map(({ line }) => line)).size).toBeLessThan(10)
  setStates(guests, 'started')
  const cleared = await pass(20)
  expect(names(cleared).sort()).toEqual(guests.map((guest) => `guest.error-cleared ${guest}`).sort())
  const [over] = applyEvents(incidents, cleared, context)
  expect(over).toMatchObject({ state: 'resolved' })
})

test('endpoints that fail every other second cause no event, and what happens meanwhile is reported once', async () => {
  let turn = 0
  isShut = (place) => place === 0 && turn % 2 === 0
  expect(await pass(16, () => turn++)).toEqual([])
  isShut = () => turn % 2 === 0
  expect(await pass(16, () => turn++)).toEqual([])
  setStates([sid(7)], 'error')
  expect(names(await pass(20, () => turn++))).toEqual([`guest.error ${sid(7)}`])
  setStates([sid(7)], 'started')
  expect(names(await pass(20, () => turn++))).toEqual([`guest.error-cleared ${sid(7)}`])
  isShut = () => false
  expect(await pass(10)).toEqual([])
})

test('a refused token is named as the cause why the cluster cannot be seen', async () => {
  isTokenRefused = true
  expect(await pass(20)).toMatchObject([{ kind: 'cluster.unseen', cause: 'token-refused' }])
  isTokenRefused = false
  expect(names(await pass(10))).toEqual(['cluster.seen '])
})

/** As recorded of a host in no cluster. */
const answersOfLoneHost: Readonly<Record<string, object>> = {
  '/cluster/status': [{ type: 'node', id: 'node/pve1', name: 'pve1', nodeid: 0, online: 1, local: 1, level: '' }],
  '/cluster/ha/status/current': [{ id: 'quorum', type: 'quorum', status: 'OK', quorate: 1, node: 'pve1' }],
  '/cluster/ha/status/manager_status': { manager_status: { node_status: {} }, quorum: { quorate: '1', node: 'pve1' } },
}

test('a host that has left the cluster and still answers ends no problem of it', async () => {
  setStates([sid(9)], 'error')
  expect(names(await pass(20))).toEqual([`guest.error ${sid(9)}`])
  spoilt = (place, url) => {
    const data = place === 0 ? answersOfLoneHost[url.replace('/api2/json', '')] : undefined
    return data && JSON.stringify({ data })
  }
  expect(await pass(20)).toEqual([])
  setStates([sid(9)], 'started')
  expect(names(await pass(20))).toEqual([`guest.error-cleared ${sid(9)}`])
  spoilt = () => undefined
  expect(await pass(10)).toEqual([])
})

test('our clock an hour ahead and back, and ten minutes without a watcher, cause no event; the next problem is reported', async () => {
  aheadMs = 3_600_000
  expect(await pass(20)).toEqual([])
  aheadMs = 0
  expect(await pass(20)).toEqual([])
  await sim.cluster.clock.advance(600)
  expect(await pass(20)).toEqual([])
  aheadMs = -3_600_000
  setStates([sid(8)], 'error')
  expect(names(await pass(20))).toEqual([`guest.error ${sid(8)}`])
  setStates([sid(8)], 'started')
  expect(names(await pass(20))).toEqual([`guest.error-cleared ${sid(8)}`])
  aheadMs = 0
})

test('a failover is reported once in a renamed cluster, although every third answer is cut short or nonsense', async () => {
  const { cluster } = sim
  const { corosync } = cluster.nodes[0]!.config
  corosync!.name = 'other'
  expect(await pass(20)).toEqual([])
  let count = 0
  const nonsense = ['{"data":[{"type":"quo', '{"data":"none"}', '<html></html>', '{"data":[{"type":"node"}]}', '']
  spoilt = () => (count++ % 3 === 0 ? nonsense[count % nonsense.length] : undefined)
  expect(await pass(20)).toEqual([])
  const pve3 = cluster.nodes.find(({ name }) => name === 'pve3')!
  cutNetwork(cluster, pve3)
  const failover = await pass(230)
  expect(names(failover)).toEqual([
    'node.lost pve3',
    'node.fencing pve3',
    'quorum.margin ',
    'node.fenced pve3',
    `guest.recovered ${sid(0)}`,
    `guest.running ${sid(0)}`,
  ])
  healNetwork(cluster, pve3)
  expect(names(await pass(40)).sort()).toEqual(['node.back pve3', 'quorum.margin '])
  expect(count).toBeGreaterThan(200)
})
