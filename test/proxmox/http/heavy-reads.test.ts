import { expect, onTestFinished, test } from 'vitest'
import { createProxmox } from '../../../src/proxmox/client.ts'
import { PveFault } from '../../../src/simulator/base/fault.ts'
import { CommandHarness } from '../../commands/fixtures/harness.ts'
import { until } from '../../until.ts'
import { createAuthority, deadAddress, json, startNode } from '../server.ts'

/** Opens a cluster that notes the matching requests, and answers them only after `release`. */
async function holdRequests(pattern: RegExp) {
  const harness = await CommandHarness.open({ speed: 0 })
  onTestFinished(() => harness.close())
  const paths: string[] = []
  let release = (): void => {}
  const released = new Promise<void>((resolve) => {
    release = resolve
  })

  harness.sim.cluster.intercept = async ({ path }, carryOut) => {
    if (pattern.test(path)) {
      paths.push(path)
      await released
    }
    return carryOut()
  }
  return { harness, paths, release }
}

test('a slow read whose caller gave up goes to no other node, and answers the next caller', async () => {
  const { harness, paths, release } = await holdRequests(/services$/)
  await expect(harness.reader.serviceStates('pve2', { timeoutMs: 50 })).rejects.toMatchObject({ code: 'proxmox-slow' })

  const second = harness.reader.serviceStates('pve2')
  release()
  expect(await second).toContainEqual({ name: 'pvescheduler', state: 'running' })
  expect(paths).toHaveLength(1)
})

test('a node gets two slow reads at once, and none whose caller left before its turn', async () => {
  const { harness, paths, release } = await holdRequests(/pve2\/(?:services|disks|apt)/)
  const { reader, proxmox } = harness
  const reads = [reader.serviceStates('pve2'), proxmox.diskHealth('pve2'), reader.zfsPools('pve2')]
  await expect(proxmox.updates('pve2', { timeoutMs: 20 })).rejects.toMatchObject({ code: 'proxmox-slow' })
  await until(() => paths.length >= 2, 'two reads')
  await Promise.all([reader.nodeTime('pve2'), reader.serviceStates('pve3')])
  expect(paths).toHaveLength(2)

  release()
  await Promise.all(reads)
  expect(paths.slice(2)).toEqual(['/nodes/pve2/disks/zfs'])
})

test('jobs share no list of disks that was requested before they asked', async () => {
  const { harness, paths, release } = await holdRequests(/disks/)
  const reads = Array.from({ length: 5 }, () => harness.proxmox.diskHealth('pve2'))
  release()
  await Promise.all(reads)
  expect(paths).toHaveLength(2)
})

test('a slow read passes a dead endpoint', async () => {
  const { harness, paths, release } = await holdRequests(/services$/)
  const { endpoints, readToken: token, ca } = harness.sim
  const client = createProxmox({
    cluster: 'main',
    endpoints: [await deadAddress(await createAuthority()), ...endpoints],
    auth: { token },
    tls: { ca },
  })
  onTestFinished(() => client.close())

  release()
  await client.serviceStates('pve2')
  expect(paths).toHaveLength(1)
})

test.each([504, 596])('a slow read is not repeated when a proxy stops waiting for it with %i', async (status) => {
  const { harness, paths } = await holdRequests(/services$/)
  harness.sim.cluster.intercept = async ({ path }) => {
    paths.push(path)
    throw new PveFault(status, 'Connection timed out', { bare: true })
  }

  await expect(harness.reader.serviceStates('pve2')).rejects.toThrow(String(status))
  expect(paths).toHaveLength(1)
})

/** A client of a node that answers at once, except for its packages. */
async function openNode() {
  const authority = await createAuthority()
  let releasePackages = (): void => {}
  const node = await startNode(authority, {
    handler({ url }, response) {
      if (url.endsWith('/apt/versions')) releasePackages = () => json(response, 200, { data: [] })
      else
        json(response, 200, {
          data: url.endsWith('/cluster/status') ? [{ type: 'cluster', name: 'lab', quorate: 1 }, ownEntry] : [],
        })
    },
  })
  const token = { id: 'quorum@pve!read', secret: 'secret' }
  const client = createProxmox({ cluster: 'main', endpoints: [node.url], auth: { token }, tls: { ca: authority.ca } })
  onTestFinished(() => client.close().then(node.close))
  return { node, client, releasePackages: () => releasePackages() }
}

const ownEntry = { type: 'node', id: 'node/pve1', name: 'pve1', nodeid: 0, online: 1, local: 1 }

test('slow reads for many nodes pass their connections on', async () => {
  const { node, client } = await openNode()
  for (let i = 1; i <= 20; i++) await client.serviceStates(`pve${i}`)
  expect(new Set(node.hits.map(({ socket }) => socket)).size).toBeLessThan(node.hits.length)
})

test('while a node lists its packages, no read uses a connection that was open to it', async () => {
  const { node, client, releasePackages } = await openNode()
  await client.clusterStatus()
  const packages = client.installedPackages('pve1')
  await node.reached(2)
  await client.storageConfig()
  releasePackages()
  await packages
  await client.storageConfig()

  expect(node.hits.map(({ headers }) => headers.connection)).toEqual(['keep-alive', 'close', 'close', 'keep-alive'])
})
