/** Two clusters, `main` and `test`, with the same cluster name, node names, VMIDs and root password. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { limitHostsTo, scopeOfNodes } from '../../../src/app/cluster-entries.ts'
import { openNodes, openWriters } from '../../../src/app/clusters.ts'
import { powerDevicesFeature } from '../../../src/app/features/power-devices.ts'
import { openRoot } from '../../../src/app/worker/root.ts'
import { logInAsRoot } from '../../../src/cluster/hosts/root-login.ts'
import { createScope } from '../../../src/cluster/nodes/ownership.ts'
import { type Config, loadConfig } from '../../../src/config.ts'
import { entryChecks } from '../../../src/features/doctor/entry-checks.ts'
import { createTranslator } from '../../../src/features/doctor/say.ts'
import { openDevices } from '../../../src/features/power-devices/power-devices.ts'
import { openProbes } from '../../../src/features/watch/signals/probes.ts'
import { requireSameCluster } from '../../../src/proxmox/cluster-identity.ts'
import type { ClusterStatus, Proxmox } from '../../../src/proxmox/port.ts'
import { type RunningSim, startSim } from '../../../src/simulator/sim.ts'
import { startTestSim } from '../../simulator/test-sim.ts'

const folder = mkdtempSync(join(tmpdir(), 'quorum-test-'))
let sims: Record<'main' | 'test', RunningSim>
let nodes: ReturnType<typeof openNodes>
let clients: ReturnType<typeof openWriters>

function configure(sections: object = {}, ofTest: object = {}): Config {
  const [main, second] = Object.entries(sims).map(([name, { endpoints, token, fingerprints }]) => ({
    name,
    endpoints,
    token,
    tls: { fingerprints },
  }))
  const path = join(folder, 'quorum.yaml')
  writeFileSync(path, JSON.stringify({ clusters: [main, { ...second, ...ofTest }], ...sections }))
  return loadConfig({ role: 'root-worker', env: {}, path })
}

const pve1Of = ({ endpoints, root, fingerprints }: RunningSim, cluster?: string) => ({
  name: 'pve1',
  cluster,
  endpoint: endpoints[0],
  password: root.password,
  tls: { fingerprints },
})

beforeAll(async () => {
  const options = { port: 0, seed: 1, speed: 0 }
  sims = { main: await startTestSim(options), test: await startSim(options) }
  nodes = openNodes(configure(), folder)
  clients = openWriters({ config: configure(), nodes })
  for (const name of clients.names) await clients.get(name).learnNodes()
})

afterAll(async () => {
  await Promise.all(clients.names.map((name) => clients.get(name).close()))
  await Promise.all([sims.main.close(), sims.test.close()])
  rmSync(folder, { recursive: true })
})

describe('a root login for a job of test', () => {
  async function findReachedEndpoint(config: Config): Promise<string> {
    const root = openRoot(config, nodes, clients, 'test')
    const place = { host: 'pve1', cluster: 'test' }
    const client = await logInAsRoot(root, place, root.password(place)!)
    await client.close()
    return client.webUrl
  }

  test('uses the host of test', async () => {
    const config = configure({ hosts: [pve1Of(sims.main, 'main'), pve1Of(sims.test, 'test')] })
    expect(await findReachedEndpoint(config)).toBe(sims.test.endpoints[0])
  })

  test("uses the cluster's own password, and not a host that may be main's", async () => {
    const config = configure({ hosts: [pve1Of(sims.main)] }, { root: { password: sims.test.root.password } })
    expect(await findReachedEndpoint(config)).toBe(sims.test.endpoints[0])
    expect(() => limitHostsTo('test', { config, nodes }).refuseAmbiguousHost!('pve1', 'member')).not.toThrow()
  })

  test('is refused with the line to write if it needs that host', async () => {
    const config = configure({ hosts: [pve1Of(sims.main)] })
    await expect(findReachedEndpoint(config)).rejects.toMatchObject({
      code: 'ambiguous-entry',
      values: { otherLine: 'hosts: [{ name: pve1, cluster: main, … }]' },
    })
    expect(() => limitHostsTo('test', { config, nodes }).refuseAmbiguousHost!('pve1', 'member')).toThrow()
  })

  test('is refused if a host of test leads to main', async () => {
    const config = configure({ hosts: [pve1Of(sims.main, 'test')] })
    await expect(findReachedEndpoint(config)).rejects.toMatchObject({ code: 'root-other-host' })
  })

  test.each([
    ['at another address', { ip: '192.0.2.3' }, 'root-other-host'],
    ['in another state', { online: false }, 'root-unproven'],
  ])('is not used on a clone with the same certificates, whose pve3 is %s', async (_, difference, code) => {
    const own = clients.get('test')
    const status = await own.clusterStatus()
    const members = status.members.map((member) => (member.name === 'pve3' ? { ...member, ...difference } : member))
    const clone: Proxmox = { ...own, clusterStatus: async (): Promise<ClusterStatus> => ({ ...status, members }) }
    await expect(requireSameCluster(clone, own, 'pve1')).rejects.toMatchObject({ code })
  })

  test('is not used if neither side lists a certificate authority', async () => {
    const silent: Proxmox = { ...clients.get('test'), authorityFingerprint: async () => undefined }
    await expect(requireSameCluster(silent, silent, 'pve1')).rejects.toMatchObject({ code: 'root-unproven' })
  })
})

describe('a power device', () => {
  function openFor(cluster: string, key: string) {
    const config = configure({ power: { [key]: { webhook: `${sims.main.control}/api/lab/nodes/pve2` } } })
    const context = { runtime: { config, nodes }, environment: {}, clients }
    return powerDevicesFeature.limitToCluster(cluster, {} as never, context as never).powerDevices
  }

  test('serves only the cluster that it names', () => {
    expect(openFor('main', 'main/pve2').powerControl('pve2').restore).toBe('webhook')
    expect(openFor('test', 'main/pve2').powerControl('pve2').restore).toBe('person')
  })

  test('needs no cluster if no other has its name', () => {
    expect(openFor('test', 'pve9').powerControl('pve9').restore).toBe('webhook')
  })

  test.each(['pve2', 'PVE2'])('%s is not switched, since both clusters have that name', async (key) => {
    const powerDevices = openFor('test', key)
    expect(powerDevices.powerControl('pve2').canCutPower).toBe(false)
    await expect(powerDevices.switchPower('pve2', 'off')).rejects.toMatchObject({ code: 'ambiguous-entry' })
    expect(sims.main.cluster.nodes[1]!.power).toBe('on')
  })

  test('is ambiguous while the other cluster was never read', () => {
    const config = configure({ power: { pve9: { mac: '02:00:00:00:00:09' } } })
    const devices = openDevices(config.power, undefined, scopeOfNodes({ config, nodes: new Map() }, 'test'))
    expect(devices.powerControl('pve9').ambiguity?.rivals).toEqual(['main'])
  })

  test('is judged after a restart without asking a cluster', () => {
    expect(openNodes(configure(), folder).get('main')?.names).toEqual(['pve1', 'pve2', 'pve3'])
  })
})

test('a probe measures only a guest that is surely its own', async () => {
  const address = { http: sims.main.control }
  const configured = { 'vm:100': address, 'vm:101': address, 'main/vm:102': address, 'test/vm:103': address }
  const read = async () => createScope('test', ['main', 'test'], () => ['vm:100', 'vm:103'])
  const probes = openProbes(configured, undefined, { cluster: 'test', read })

  expect(Object.keys(await probes.probe(['vm:100', 'vm:101', 'vm:102', 'vm:103']))).toEqual(['vm:101', 'vm:103'])
  await expect(probes.refuseAmbiguousProbes(['vm:100'])).rejects.toMatchObject({
    values: { line: 'probes: { "test/vm:100": … }' },
  })
})

test('an entry of an unknown cluster, or a host twice in one cluster, is a fault of the file', () => {
  expect(() => configure({ power: { 'tset/pve1': { mac: '02:00:00:00:00:01' } } })).toThrow(/names a cluster/)
  expect(() => configure({ hosts: [pve1Of(sims.main, 'tset')] })).toThrow(/names a cluster/)
  expect(() => configure({ hosts: [pve1Of(sims.main, 'main'), pve1Of(sims.test, 'main')] })).toThrow(/another host/)
})

test('doctor fails an ambiguous entry, and does not pass one that it cannot judge', async () => {
  const device = { mac: '02:00:00:00:00:01' }
  const config = configure({
    hosts: [pve1Of(sims.main)],
    power: { 'main/pve1': device, pve2: device, pve9: device },
    probes: { 'vm:9000': { tcp: '192.0.2.1:80' } },
  })
  const examine = async (read: Proxmox | undefined) => {
    const clusters = [
      { name: 'main', read: clients.get('main') },
      { name: 'test', read },
    ]
    const checks = await entryChecks(config, clusters, new AbortController().signal, createTranslator('en'))
    return checks.map(({ what, verdict }) => `${what} ${verdict}`)
  }

  expect(await examine(clients.get('test'))).toEqual(['hosts: pve1 fail', 'power: pve2 fail', 'probes: vm:9000 fail'])
  expect(await examine(undefined)).toEqual(['hosts: pve1 unknown', 'power: pve2 unknown', 'probes: vm:9000 unknown'])
})
