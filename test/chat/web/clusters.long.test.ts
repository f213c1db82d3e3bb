import { afterAll, beforeAll, expect, test } from 'vitest'
import { ClusterOverviews } from '../../../src/app/bot/cluster-overviews.ts'
import type { ClusterOverview } from '../../../src/chat/web/page/wire.ts'
import { Access, noGroups } from '../../../src/core/roles.ts'
import { createProxmox } from '../../../src/proxmox/client.ts'
import type { Proxmox } from '../../../src/proxmox/port.ts'
import { cutPower } from '../../../src/simulator/endpoints/nodes/node-power.ts'
import { barriers } from '../../fixtures/readable.ts'
import { TestInstallation, until } from '../../fixtures/test-installation.ts'
import type { Chat } from '../../fixtures/web-chat.ts'
import { hasBrowser, startBrowser } from './browser.ts'

const roles = [
  { role: 'viewer' as const, who: ['web:admin'] },
  { role: 'operator' as const, who: ['web:pat'], pools: ['web'] },
  { role: 'viewer' as const, who: ['web:luis'], channels: ['web:ops'] },
]

let installation: TestInstallation
let chat: Chat
let proxmox: ReturnType<typeof createProxmox>
let pooledVmid: number

beforeAll(async () => {
  installation = await TestInstallation.start({ scenario: 'ceph' })
  const { cluster, endpoints, ca, readToken } = installation.sim
  const { guests, access } = cluster.nodes[0]!.config
  pooledVmid = [...guests.keys()][0]!
  access.pools.set('web', { poolid: 'web', vmids: new Set([pooledVmid]), storages: new Set() })
  proxmox = createProxmox({ cluster: 'main', endpoints, tls: { ca }, auth: { token: readToken } })
  chat = await installation.bot('panel', { roles, people: [{ name: 'Ana María', ids: ['web:admin'] }] })
})

afterAll(async () => {
  await proxmox.close()
  await installation.close()
})

async function seenBy(user: string, channel = 'general'): Promise<ClusterOverview[]> {
  const reply = await fetch(`${chat.url}/api/clusters?${new URLSearchParams({ user, channel })}`)
  return ((await reply.json()) as { clusters: ClusterOverview[] }).clusters
}

/** Overviews of the clusters `main` and `other`, of which the only role covers `main`. */
function openOverviews(client: Proxmox, now: () => number = Date.now): () => Promise<ClusterOverview[]> {
  const access = new Access([{ role: 'viewer', who: ['web:ana'], clusters: ['main'] }], [], {
    groupsOf: async () => noGroups,
  })
  const clusters = { names: ['main', 'other'], get: () => client }
  const overviews = new ClusterOverviews({ clusters, access, clusterOf: () => undefined, now })
  return () => overviews.list('web:ana', 'web:general')
}

test('a viewer sees quorum, nodes and their load', async () => {
  const node = { condition: 'online', load: { memoryPercent: expect.any(Number) } }
  const quorum = { state: 'quorate', votes: { present: 3, expected: 3 } }
  expect(await seenBy('admin')).toMatchObject([{ name: 'main', quorum, nodes: [node, node, node] }])
})

test('a person without a role sees nothing', async () => {
  expect(await seenBy('nobody')).toEqual([])
})

test('a role limited to a channel sees the cluster only there', async () => {
  expect(await seenBy('luis', 'general')).toEqual([])
  expect(await seenBy('luis', 'ops')).toMatchObject([{ kind: 'whole' }])
})

test('a role limited to a pool sees its guests and nothing else', async () => {
  const guests = { shown: [expect.objectContaining({ vmid: pooledVmid })], omittedCount: 0 }
  expect(await seenBy('pat')).toEqual([{ kind: 'pools', name: 'main', pools: ['web'], guests }])
})

test('a role limited to a cluster sees no other', async () => {
  expect(await openOverviews(proxmox)()).toMatchObject([{ name: 'main' }])
})

test('the switches of the lab do not exist', async () => {
  expect((await chat.post('/api/lab/nodes/pve1', { power: 'off' })).status).toBe(404)
  expect((await chat.post('/api/clusters', {})).status).toBe(404)
})

test('fifty tabs cause one read of Proxmox every five seconds, also while it fails', async () => {
  let nowMs = 0
  let readCount = 0
  let resources = proxmox.resources
  const countReads = () => {
    readCount++
    return resources()
  }
  const look = openOverviews({ ...proxmox, resources: countReads }, () => nowMs)
  await Promise.all(Array.from({ length: 50 }, look))
  nowMs = 4900
  await look()
  expect(readCount).toBe(1)

  nowMs = 5000
  resources = () => Promise.reject(new Error('no answer'))
  for (let tab = 0; tab < 50; tab++) expect(await look()).toEqual([{ kind: 'unreachable', name: 'main' }])
  expect(readCount).toBe(2)
})

test('of thousands of guests a node lists a few, with those in trouble, and counts the others', async () => {
  const all = await proxmox.resources()
  const guests = Array.from({ length: 5000 }, (_, vmid) => ({ ...all.guests[0]!, vmid, node: 'pve1' }))
  guests[4999]!.haState = 'error'
  const [overview] = await openOverviews({ ...proxmox, resources: async () => ({ ...all, guests }) })()
  const listed = overview?.kind === 'whole' ? overview.nodes[0]?.guests : undefined
  expect(listed?.omittedCount).toBe(4976)
  expect(listed?.shown.at(-1)).toMatchObject({ vmid: 4999, ha: 'error' })
})

test('a typed line carries the name of its author', async () => {
  await chat.say('admin', 'whoami', 'names')
  expect((await chat.messages('names'))[0]).toMatchObject({ author: 'web:admin', authorName: 'Ana María' })
})

test.skipIf(!hasBrowser)('the first page shows a dead node in red, its guests as unknown, and no switch', async () => {
  const { cluster } = installation.sim
  cutPower(cluster, cluster.nodes[1]!)
  await until(async () => JSON.stringify(await seenBy('admin')).includes('"offline"'), 'pve2 to be offline')

  const browser = await startBrowser()
  try {
    const page = await browser.newPage({ viewport: { width: 1366, height: 768 }, locale: 'en-US' })
    await page.goto(chat.url)
    await page.getByText('Cluster main: 2 of 3 nodes online').waitFor()
    const deadNode = await page.locator('[data-node=pve2].state-failed').innerText()
    expect(deadNode).toContain('unknown')
    expect(deadNode).not.toContain('HA started')
    expect(await page.locator('.cluster :is(button, select), .simulated, .badge').count()).toBe(0)
    expect(await barriers(page)).toEqual([])
  } finally {
    await browser.close()
  }
})
