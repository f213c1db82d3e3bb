/** The real client before three toy nodes, by pipes. The timers are simulated, so every duration here is exact. */
import { createServer } from 'node:http'
import type { Duplex } from 'node:stream'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { askNode } from '../../../src/cluster/hosts/node-probe.ts'
import { observe } from '../../../src/core/observed.ts'
import { createProxmox } from '../../../src/proxmox/client.ts'
import { startDeadline } from '../../../src/proxmox/http/deadline.ts'
import { KnownNodes } from '../../../src/proxmox/http/known-nodes.ts'
import { openPipe } from '../../../src/simulator/pipe.ts'

const neverMs = 3600_000
const auth = { token: { id: 'quorum@pve!read', secret: 'secret' } }
const tickMs = 50
const urgent = { wait: 'urgent' } as const

/** Gets the endpoint and the path, as in `pve1/nodes/pve2/time`. */
let delayOf: (request: string) => number
let status: number
let requests: string[]
let proxmox: ReturnType<typeof createProxmox>

const server = createServer(({ headers, url }, response) => {
  const request = `${headers.host}${url}`.replace(':8006/api2/json', '')
  requests.push(request)
  const data = request.endsWith('/update') ? [] : { time: 1, localtime: 1, timezone: 'UTC' }
  setTimeout(() => response.writeHead(status).end(JSON.stringify({ data })), delayOf(request))
})

class ToyNodes extends KnownNodes {
  override connectInProcess(): Duplex {
    const [clientEnd, serverEnd] = openPipe()
    server.emit('connection', serverEnd)
    return clientEnd
  }
}

beforeEach(() => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] })
  delayOf = () => 0
  status = 200
  requests = []
  proxmox = createProxmox({ cluster: 'main', endpoints: ['pve1', 'pve2', 'pve3'], nodes: new ToyNodes(), auth })
})
afterEach(async () => {
  vi.restoreAllMocks()
  vi.useRealTimers()
  await proxmox.close()
})

async function run(work: Promise<unknown>): Promise<{ outcome: string; ms: number }> {
  let outcome = ''
  void observe(work).then((reading) => {
    if (reading.isKnown) outcome = 'answered'
    else outcome = reading.reason.isTimeout ? 'late' : 'failed'
  })
  for (let ms = 0; ; ms += tickMs) {
    for (let turn = 0; turn < 6; turn++) await nextTurn()
    if (outcome) return { outcome, ms }
    await vi.advanceTimersByTimeAsync(tickMs)
  }
}

const ask = (node = 'localhost') => run(proxmox.nodeTime(node, urgent))
const pass = (ms: number) => run(new Promise((resolve) => setTimeout(resolve, ms)))
const lateAtLimit = { outcome: 'late', ms: 1500 }

test.each([
  [3000, 'localhost', 0],
  [3000, 'pve2', 5],
  [8000, 'localhost', 5],
])('waits %i ms for the first slow answer of %s after %i quick ones, and asks once', async (ms, node, quickCount) => {
  for (let i = 0; i < quickCount; i++) await ask()
  expect(requests.splice(0)).toHaveLength(quickCount)

  delayOf = () => ms
  expect(await ask(node)).toEqual({ outcome: 'answered', ms })
  expect(requests.filter((request) => request.endsWith('/time'))).toHaveLength(1)
})

test('a limit over several reads follows a slow spell, and limits are short again after it', async () => {
  delayOf = () => 3000
  const series = proxmox.pace.within('urgent', async (signal) => {
    for (const node of ['localhost', 'pve2', 'pve3']) await proxmox.nodeTime(node, { signal })
  })
  expect(await run(series)).toEqual({ outcome: 'answered', ms: 9000 })

  delayOf = (request) => (request.includes('pve2') ? neverMs : 0)
  for (let i = 0; i < 3; i++) await ask()
  expect(await ask('pve2')).toEqual(lateAtLimit)
})

test('a node that hangs gets no more time, also as the first endpoint of a new process', async () => {
  delayOf = (request) => (request.includes('pve1') ? neverMs : 0)
  expect(await ask()).toEqual({ outcome: 'answered', ms: 750 + tickMs })
  expect(await ask('pve1')).toEqual(lateAtLimit)
  await pass(11_000)
  expect(await ask('pve1')).toEqual(lateAtLimit)
})

test('one slow node is waited for from the second read on, and no other', async () => {
  delayOf = (request) => (request.includes('/pve2/') ? 3000 : request.includes('/pve3/') ? neverMs : 0)
  expect(await ask('pve2')).toEqual(lateAtLimit)
  await pass(3000)
  expect(await ask('pve2')).toEqual({ outcome: 'answered', ms: 3000 })
  expect(await ask('pve3')).toEqual(lateAtLimit)
})

test('an answer counts that comes while the next endpoint is asked', async () => {
  delayOf = (request) => (request.endsWith('/time') ? 1200 : 0)
  expect(await ask('pve2')).toEqual({ outcome: 'answered', ms: 1200 })
})

test('a whole cluster that hangs is waited for only once', async () => {
  delayOf = () => neverMs
  expect(await ask()).toEqual({ outcome: 'late', ms: 10_000 })
  await pass(1000)
  expect(await ask()).toEqual(lateAtLimit)
})

test.each([
  [neverMs, { outcome: 'late', ms: 5000 }],
  [8000, { outcome: 'answered', ms: 8000 }],
])('a lone host that takes %i ms holds up no poll, and fails a second one only if it hangs', async (ms, second) => {
  proxmox = createProxmox({ cluster: 'main', endpoints: ['pve1'], nodes: new ToyNodes(), auth })
  const poll = () => run(proxmox.nodeTime('localhost', { wait: 'routine' }))
  delayOf = () => ms
  expect([await poll(), await poll()]).toEqual([{ outcome: 'late', ms: 5000 }, second])
})

test('on battery, a probe of a node that hangs is not repeated', async () => {
  delayOf = (request) => (request.includes('pve1') ? neverMs : 0)
  const probe = askNode(proxmox, 'pve1', { onlyNode: 'pve1', wait: 'probe', isHurried: true })
  expect([(await run(probe)).ms, await probe]).toEqual([3000, { api: 'silent' }])
})

test('refusals and calls that are always slow do not make a cluster slow', async () => {
  delayOf = () => 3000
  expect(await run(proxmox.updates('pve2'))).toEqual({ outcome: 'answered', ms: 3000 })
  for (status of [401, 595]) expect(await run(proxmox.nodeTime('localhost'))).toEqual({ outcome: 'failed', ms: 3000 })
  expect([proxmox.pace.lagMs, requests.length]).toEqual([0, 3])
})

test('reads that wait for a free connection of a slow cluster are all answered', async () => {
  delayOf = () => 3000
  const reads = Array.from({ length: 100 }, () => proxmox.nodeTime('localhost', urgent))
  expect(await run(Promise.all(reads))).toMatchObject({ outcome: 'answered' })
})

test('a stall of this process does not use up a limit', () => {
  const { signal } = startDeadline(200)
  vi.spyOn(performance, 'now').mockReturnValue(performance.now() + 5000)
  vi.advanceTimersByTime(200)
  expect(signal.aborted).toBe(false)
  vi.advanceTimersByTime(200)
  expect(signal.aborted).toBe(true)
})
