import { afterAll, beforeAll, expect, test } from 'vitest'
import { createRandom } from '../../../src/simulator/base/random.ts'
import { CommandHarness } from '../../commands/fixtures/harness.ts'
import { callNode } from '../../features/incidents/direct-client.ts'

let harness: CommandHarness

beforeAll(async () => {
  harness = await CommandHarness.open({ speed: 0 })
  await harness.proxmox.updateStorage('NASAccess', { nodes: 'pve1,pve2,pve3' })
})
afterAll(() => harness.close())

/** The JSON of eight answers in a row. */
async function repeat(read: () => Promise<unknown>): Promise<string[]> {
  const answers: string[] = []
  for (let call = 0; call < 8; call++) answers.push(JSON.stringify(await read()))
  return answers
}

async function get(path: string): Promise<Record<string, unknown>[]> {
  const { cluster } = harness.sim
  return [(await callNode(cluster, cluster.nodes[0]!, 'GET', path)).data].flat() as Record<string, unknown>[]
}

const column = async (path: string, key: string) => (await get(path)).map((row) => row[key])

test.each([
  ['/nodes/pve1/network', 'iface'],
  ['/storage', 'storage'],
  ['/storage/NASAccess', 'nodes'],
  ['/storage/NASAccess', 'content'],
  ['/cluster/status', 'name'],
  ['/cluster/resources', 'id'],
  ['/access/acl', 'ugid'],
])('%s has its %s in changing orders', async (path, key) => {
  expect(new Set(await repeat(() => column(path, key))).size).toBeGreaterThan(1)
})

test('the keys of an object come in changing orders', async () => {
  expect(new Set(await repeat(() => get('/nodes/pve1/qemu/9000/config'))).size).toBeGreaterThan(1)
})

test('a list that Proxmox sorts keeps its order', async () => {
  expect(new Set(await repeat(() => column('/access/users', 'userid'))).size).toBe(1)
})

test('the same seed gives the same orders', async () => {
  const withSeed = (seed: number) => {
    harness.sim.cluster.hashOrder = createRandom(seed)
    return repeat(() => get('/storage'))
  }
  expect(await withSeed(5)).toEqual(await withSeed(5))
})

test('the client returns the same order at each call', async () => {
  const { proxmox } = harness
  const readAll = () =>
    Promise.all([
      proxmox.resources(),
      proxmox.clusterStatus({ prefer: 'pve1' }),
      proxmox.storageConfig(),
      proxmox.hostNetwork('pve1'),
      proxmox.guestConfig({ node: 'pve1', kind: 'qemu', vmid: 9000 }),
      proxmox.accessList(),
      proxmox.accessRoles(),
      proxmox.permissions(),
      proxmox.appliances('pve1'),
    ])
  expect(new Set(await repeat(readAll)).size).toBe(1)
})
