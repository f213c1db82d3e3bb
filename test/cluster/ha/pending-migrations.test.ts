/** What Quorum predicts for a failure while HA keeps repeating the failing migration of a guest on another node. */
import { expect, test } from 'vitest'
import { visibleText } from '../../card-text.ts'
import { failNode, openCluster, readClaims, readImpact, type TestGuest, watch } from './failing-cluster.ts'

/** Opens a cluster with `web1` on pve2, and `stuck` on pve1, which HA keeps failing to migrate to pve3. */
async function openWithStuckGuest(others: readonly TestGuest[] = []) {
  const harness = await openCluster('9.2', [
    { vmid: 100, name: 'stuck', node: 'pve1', ha: {}, bridgeOn: ['pve1'] },
    { vmid: 101, name: 'web1', node: 'pve2', ha: {} },
    ...others,
  ])
  await harness.proxmox.createHaRule({ rule: 'third', type: 'node-affinity', resources: 'vm:100', nodes: 'pve3' })
  return harness
}

const onNode = (node: string, vmid: number): TestGuest => ({ vmid, name: `guest${vmid}`, node, ha: {} })

test('impact names both nodes if the load of the migrating guest decides between them', async () => {
  const harness = await openWithStuckGuest([onNode('pve1', 102)])
  const lab = await watch(harness)

  expect(await readImpact(harness, 'pve2')).toEqual({ web1: 'restarts on pve1 or pve3' })
  expect(visibleText(await harness.say('impact pve2'))).toContain('Which one is uncertain: HA is migrating')
  expect(visibleText(await harness.say('impact pve2', 'viewer', 'es'))).toContain('en pve1 o pve3. No se sabe en cuál')

  // The migrating guest keeps counting on pve1, so pve3 has fewer guests. Had it arrived, pve1 would win the tie.
  await failNode(lab, 'pve2')
  await lab.sim.clock.advance(300)
  expect(lab.runningOn(101)?.name).toBe('pve3')
})

test('impact names one node if it wins however the migration ends', async () => {
  const harness = await openWithStuckGuest([onNode('pve1', 102), onNode('pve1', 103)])
  await watch(harness)

  expect(await readImpact(harness, 'pve2')).toEqual({ web1: 'restarts on pve3' })
})

test('no card says that a guest stays down if only the migration occupies the node that it needs', async () => {
  const harness = await openWithStuckGuest()
  const { proxmox } = harness
  await proxmox.createHaRule({
    rule: 'web',
    type: 'node-affinity',
    resources: 'vm:101',
    nodes: 'pve2,pve3',
    strict: true,
  })
  await proxmox.createHaRule({
    rule: 'apart',
    type: 'resource-affinity',
    affinity: 'negative',
    resources: 'vm:100,vm:101',
  })
  const lab = await watch(harness)

  expect(await readImpact(harness, 'pve2')).toEqual({ web1: 'restarts on pve3, or stays down' })
  expect(visibleText(await harness.say('impact pve2', 'viewer', 'es'))).toContain('en pve3, o quedar sin servicio')

  await failNode(lab, 'pve2')
  const { web1: claims = {} } = await readClaims(harness, lab, 'pve2', ['web1'])
  expect(new Set(Object.values(claims))).toEqual(new Set(['unknown']))
  await lab.sim.clock.advance(300)
  expect(lab.runningOn(101)?.name).toBe('pve3')
})

test('impact names the possible nodes during more migrations than it can combine', async () => {
  const stuckGuests = [102, 103].map((vmid) => ({ ...onNode('pve1', vmid), bridgeOn: ['pve1'] }))
  const harness = await openWithStuckGuest(stuckGuests)
  await harness.proxmox.createHaRule({ rule: 'more', type: 'node-affinity', resources: 'vm:102,vm:103', nodes: 'pve3' })
  await watch(harness)

  expect(await readImpact(harness, 'pve2')).toEqual({ web1: 'restarts on pve1 or pve3' })
})
