/** A worker with root's passwords measures hosts that are in no cluster: real Redis, three simulated hosts. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { createHostMeasurer } from '../../../src/app/worker/measure-hosts.ts'
import { openRoot } from '../../../src/app/worker/root.ts'
import { answerHostMeasurements, HostMeasurer } from '../../../src/cluster/nodes/host-measurements.ts'
import { checkNodes, type NodeFacts } from '../../../src/cluster/nodes/node-check.ts'
import { clockOffsets } from '../../../src/cluster/nodes/node-facts.ts'
import { Secret } from '../../../src/core/secret.ts'
import { RecordCrypto } from '../../../src/engine/store/record-crypto.ts'
import { createProxmox } from '../../../src/proxmox/client.ts'
import { type RunningSim, startSim } from '../../../src/simulator/sim.ts'
import { TestRedis } from '../../fixtures/test-redis.ts'

let sim: RunningSim
let testRedis: TestRedis
let cluster: ReturnType<typeof createProxmox>

beforeAll(async () => {
  ;[sim, testRedis] = await Promise.all([startSim({ port: 0, seed: 4, scenario: 'empty' }), TestRedis.start()])
  cluster = createProxmox({
    cluster: 'main',
    endpoints: [sim.endpoints[0]!],
    auth: { token: sim.readToken },
    tls: { ca: sim.ca },
  })
})
afterAll(async () => {
  await cluster.close()
  await testRedis.close()
  await sim.close()
})

/** The configuration has no password for pve3, and nothing answers at the address of pve9. */
function openMeasurer() {
  const tls = (i: number) => ({ fingerprints: [sim.fingerprints[i]!] })
  const password = new Secret(sim.root.password)
  const hosts = [
    { name: 'pve2', endpoint: sim.endpoints[1]!, password, tls: tls(1) },
    { name: 'pve3', endpoint: sim.endpoints[2]!, tls: tls(2) },
    { name: 'pve9', endpoint: 'https://127.0.0.1:9', password, tls: tls(2) },
    // Installed again, so it has another certificate.
    { name: 'pve1', endpoint: sim.endpoints[0]!, password, tls: tls(2) },
    // Another host has its address now.
    { name: 'pve8', endpoint: sim.endpoints[1]!, password, tls: tls(1) },
  ]
  const clients = { get: () => cluster }
  return createHostMeasurer(openRoot({ clusters: [], hosts }, new Map(), clients, 'main'), clients)
}

test('hosts are measured with their clocks; for the others the reason is known', async () => {
  sim.cluster.nodes[1]!.clockAhead = 120
  sim.cluster.nodes[1]!.hardware.machine = 'ppc64le'
  const { hosts, clocks } = await openMeasurer()('main', ['pve2', 'pve3', 'pve9'])
  const facts = hosts as NodeFacts[]
  expect(facts.map(({ name, standalone }) => [name, standalone]).sort()).toEqual([
    ['pve2', 'measured'],
    ['pve3', 'no-login'],
    ['pve9', 'no-answer'],
  ])
  const ahead = clockOffsets(clocks)
  expect(Math.abs(ahead.pve2! - ahead.pve1!)).toBeGreaterThan(118)
  const found = checkNodes({ hosts: facts.map((one) => ({ ...one, clockOffset: ahead[one.name] ?? 0 })) })
  const of = (topic: string, node: string) => found.find((one) => one.topic === topic && one.node === node)
  expect(of('architecture', 'pve2')).toMatchObject({ verdict: 'fail', values: { machine: 'ppc64le' } })
  expect(of('address', 'pve2')).toMatchObject({ values: { address: '172.16.1.104/24' } })
  expect(of('reach', 'pve3')).toMatchObject({ verdict: 'unknown', todo: 'host-password' })
  expect(of('reach', 'pve9')).toMatchObject({ verdict: 'fail', found: 'offline' })
  expect(of('votes', 'pve2')).toBeUndefined()
})

test('a host that shows another certificate or has another name is not called offline', async () => {
  const { hosts } = await openMeasurer()('main', ['pve1', 'pve8'])
  const reach = checkNodes({ hosts: hosts as NodeFacts[] }).filter(({ topic }) => topic === 'reach')
  expect(reach).toEqual([
    { topic: 'reach', node: 'pve1', verdict: 'fail', found: 'other-certificate', values: {}, todo: 'host-certificate' },
    { topic: 'reach', node: 'pve8', verdict: 'fail', found: 'other-host', values: {}, todo: 'host-endpoint' },
  ])
})

test('two requests at once are measured once, and an answer with a wrong signature is ignored', async () => {
  const { redis, prefix, recordCrypto } = testRedis.newKeyspace()
  let looks = 0
  const parts = { redis, prefix, recordCrypto, now: Date.now }
  const look = async () => ({ hosts: [{ name: 'pve2' }], clocks: [{ pve2: ++looks }] })
  const asking = new HostMeasurer(parts)
  const worker = answerHostMeasurements({ ...parts, redis: testRedis.connection(), look, log: { warn: () => {} } })
  const signal = AbortSignal.timeout(5000)
  const both = await Promise.all([asking.ask('main', ['pve2'], signal), asking.ask('main', ['pve2'], signal)])
  expect(both).toEqual([both[0], both[0]])
  expect(both[0]).toMatchObject({ hosts: [{ name: 'pve2' }] })
  expect(looks).toBe(1)
  await worker.close()
  const stranger = { ...parts, recordCrypto: new RecordCrypto(Buffer.alloc(32, 7)) }
  const forger = answerHostMeasurements({ ...stranger, redis: testRedis.connection(), look, log: { warn: () => {} } })
  expect(await asking.ask('main', ['pve3'], signal)).toBeUndefined()
  await Promise.all([forger.close(), asking.close()])
})
