import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest'
import { judgeRepositories } from '../../../src/cluster/hosts/packages/repositories.ts'
import { warningsOf } from '../../commands/fixtures/ha-harness.ts'
import { openOutdatedCluster } from '../../features/updates/cluster.ts'
import type { ProofInstallation } from '../../proof/proof-installation.ts'

let proof: ProofInstallation
const pve2 = () => proof.installation.sim.cluster.nodes[1]!

beforeAll(async () => {
  proof = await openOutdatedCluster(0)
})
beforeEach(() => {
  pve2().repositories = { 'no-subscription': true, 'ceph-squid-enterprise': true }
})
afterAll(() => proof.close())

test("Ceph's enterprise repository without a subscription refuses an update before anybody approves", async () => {
  const { message } = await proof.order('node update')
  expect(message.job).toBeUndefined()
  expect(message.error).toMatchObject({
    code: 'update-repositories',
    says: expect.stringMatching(/pve2 has no active subscription.*ceph-squid/),
    hint: 'node set pve2 repository:no-subscription',
  })
})

test("node check fails for Ceph's enterprise repository without a subscription", async () => {
  const { message } = await proof.order('node check pve2')
  const row = message.table?.rows.find(([topic]) => topic === 'Updates')
  expect(row?.[2]).toBe('ceph-squid-enterprise without a subscription: updates fail')
  expect(message.state).toBe('failed')
})

test('node set gives Ceph its no-subscription repository too', async () => {
  const { message } = await proof.runToEnd(await proof.order('node set pve2 repository:no-subscription'))
  await proof.stopWorker()
  expect(message.state).toBe('ok')
  expect(pve2().repositories).toEqual({
    'no-subscription': true,
    'ceph-squid-enterprise': false,
    'ceph-squid-no-subscription': true,
  })
})

test('node set warns if Proxmox offers no other repository for that release of Ceph', async () => {
  pve2().repositories = { 'ceph-reef-enterprise': true }
  const { message } = await proof.order('node set pve2 repository:no-subscription')
  expect(warningsOf(message).join()).toContain('Ceph reef gets no more updates on pve2')
})

test.each([
  [['https://enterprise.proxmox.com/debian/pve'], 'active', 'working'],
  [['https://enterprise.proxmox.com/debian/pve'], 'expired', 'unsubscribed'],
  [['http://mirror.example.org/proxmox/debian/pve'], 'notfound', 'working'],
  [['http://deb.debian.org/debian', 'http://download.proxmox.com/debian/ceph-squid'], 'notfound', 'missing'],
])('the repositories %s with the subscription %s are %s', (enabledUris, subscription, state) => {
  expect(judgeRepositories({ errors: [], enabledUris }, subscription).state).toBe(state)
})
