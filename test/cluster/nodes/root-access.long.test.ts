/** The root worker and a node that has joined, while `hosts:` still has the certificate from before the join. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { createRootChecker } from '../../../src/app/worker/check-root.ts'
import { openRoot } from '../../../src/app/worker/root.ts'
import { answerRootChecks, openRootChecks, requireRootAccess } from '../../../src/cluster/nodes/root-access.ts'
import type { Config } from '../../../src/config.ts'
import { Secret } from '../../../src/core/secret.ts'
import { createProxmox } from '../../../src/proxmox/client.ts'
import { createClusters } from '../../../src/proxmox/clusters.ts'
import type { RootAccess } from '../../../src/proxmox/port.ts'
import { formCluster } from '../../../src/simulator/system/hosts.ts'
import { runJob } from '../../commands/fixtures/ha-harness.ts'
import { CommandHarness } from '../../commands/fixtures/harness.ts'
import { TestRedis } from '../../fixtures/test-redis.ts'

let harness: CommandHarness
let client: ReturnType<typeof createProxmox>
let hosts: Config['hosts']
let joinWarnings: readonly string[] | undefined

/** As after the start of a worker. Only the first host is an endpoint of the cluster. */
function startRoot(changes: Record<string, Partial<Config['hosts'][number]>> = {}): RootAccess {
  const [first] = hosts
  const cluster = { name: 'main', endpoints: [first!.endpoint], tls: first!.tls, root: { password: first!.password } }
  const config = { clusters: [cluster], hosts: hosts.map((host) => ({ ...host, ...changes[host.name] })) }
  return openRoot(config as unknown as Config, new Map(), createClusters([client]), 'main')
}

const check = (root: RootAccess, ...nodes: string[]) => createRootChecker(root)('main', nodes)

beforeAll(async () => {
  harness = await CommandHarness.open({ scenario: 'empty', speed: 200 })
  const { sim } = harness
  formCluster(sim.cluster.nodes.slice(0, 1), 'pvecluster')
  hosts = sim.cluster.nodes.map(({ name, certificate }, i) => ({
    name,
    endpoint: sim.endpoints[i]!,
    password: new Secret(sim.root.password),
    tls: { fingerprints: [certificate.fingerprint] },
  }))
  const endpoints = sim.endpoints.slice(0, 1)
  client = createProxmox({ cluster: 'main', endpoints, auth: { token: sim.readToken }, tls: { ca: sim.ca } })

  const job = { id: 'j-1', worker: 'cluster-join', payload: { host: 'pve2', lose: true }, node: 'pve1', since: 0 }
  joinWarnings = (await runJob(harness, job, undefined, { root: startRoot() } as never)).warnings
})

afterAll(async () => {
  await client.close()
  await harness.close()
})

test('a joined node is trusted with the certificate that the cluster reports for it', async () => {
  expect(hosts[1]!.tls.fingerprints).not.toContain(harness.sim.cluster.nodes[1]!.certificate.fingerprint)
  expect(await check(startRoot(), 'pve1', 'pve2')).toEqual([])
})

test('the join asks for no change of quorum.yaml', () => {
  expect(joinWarnings).toEqual(['two'])
})

test('a certificate that neither the configuration nor the cluster names is refused', async () => {
  const root = startRoot({ pve2: { endpoint: hosts[2]!.endpoint } })
  expect(await check(root, 'pve2')).toMatchObject([{ node: 'pve2', code: 'root-untrusted' }])
})

test('an entry under hosts that leads out of the cluster is refused', async () => {
  const root = startRoot({ pve2: { endpoint: hosts[2]!.endpoint, tls: hosts[2]!.tls } })
  expect(await check(root, 'pve2')).toEqual([{ node: 'pve2', code: 'root-other-host' }])
})

test('a member without a password of its own is reached through the cluster', async () => {
  const root = startRoot({ pve2: { endpoint: hosts[2]!.endpoint, password: undefined } })
  expect(await check(root, 'pve2')).toEqual([])
})

test('a plan is refused for the wrong password that the root worker finds', async () => {
  const testRedis = await TestRedis.start()
  const installation = { ...testRedis.newKeyspace(), now: Date.now }
  const root = startRoot({ pve2: { password: new Secret('outdated-password') } })
  const worker = answerRootChecks(
    { ...installation, redis: testRedis.connection() },
    (_cluster, nodes) => check(root, ...nodes),
    () => {},
  )
  const bot = openRootChecks(installation)
  try {
    const plan = requireRootAccess(bot, 'main', ['pve1', 'pve2'], AbortSignal.timeout(20_000))
    await expect(plan).rejects.toMatchObject({ code: 'root-password', values: { place: 'pve2' } })
  } finally {
    await Promise.all([worker.close(), bot.close()])
    await testRedis.close()
  }
})
