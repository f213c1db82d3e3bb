/** Failovers that HA will not make, before and after the failure, through the commands and the incident's card. */
import { expect, test } from 'vitest'
import { visibleText } from '../../card-text.ts'
import { done } from '../../commands/fixtures/ha-harness.ts'
import type { CommandHarness } from '../../commands/fixtures/harness.ts'
import { failNode, openCluster, readClaim, readClaims, readImpact, watch } from './failing-cluster.ts'

const addNodeRule = (
  { proxmox }: CommandHarness,
  rule: string,
  resources: string,
  keys: Record<string, string | boolean>,
) => proxmox.createHaRule({ rule, type: 'node-affinity', resources, ...keys })

const everywhere = (claim: string) => ({
  alert: claim,
  'why NODE': claim,
  'why GUEST': claim,
  down: claim,
  'node recover': claim,
})

test.each(['8.4', '9.2'] as const)(
  'on %s the first alert says that a restricted group keeps a guest down',
  async (pve) => {
    const harness = await openCluster(pve, [
      { vmid: 100, name: 'db1', node: 'pve2', ha: {} },
      { vmid: 101, name: 'cache1', node: 'pve2', ha: {} },
    ])
    const { proxmox } = harness
    if (pve === '9.2') await addNodeRule(harness, 'solo', 'vm:101', { nodes: 'pve2', strict: true })
    if (pve === '8.4') await proxmox.createHaGroup({ group: 'solo', nodes: 'pve2', restricted: true })
    if (pve === '8.4') await proxmox.updateHaResource('vm:101', { group: 'solo' })
    const lab = await watch(harness)
    expect(visibleText(await harness.say('impact pve2'))).toContain('Group solo is restricted')

    await failNode(lab, 'pve2')
    expect(await readClaims(harness, lab, 'pve2', ['db1', 'cache1'])).toEqual({
      db1: everywhere('restarts'),
      cache1: everywhere('stays down'),
    })
    expect(visibleText(lab.card())).toContain('ha group set solo restricted:false')
    expect(visibleText(lab.card(undefined, 'es'))).toContain('cache1 seguirá sin funcionar: el grupo de HA solo')
    expect(visibleText(await harness.say('node recover pve2'))).toContain('ha group set solo restricted:false')
    expect(visibleText(await harness.say('down', 'operator', 'es'))).toContain(
      'Qué pasará: HA reinicia db1 en otro nodo',
    )

    // The open incident follows a change of the group, also in a worker that has started since the failure.
    lab.restartWorker()
    const { outcome } = await done(harness, 'ha group set solo restricted:false')
    expect(outcome?.title).toBe('cache1 is in HA group solo and is still on pve2, which is offline')
    await lab.pass(10)
    expect(readClaim(lab.card(), 'cache1')).toBe('restarts')
  },
)

test('two guests that must be apart and prefer the same two nodes cannot fail over', async () => {
  const harness = await openCluster('9.2', [
    { vmid: 100, name: 'dc1', node: 'pve2', ha: {} },
    { vmid: 101, name: 'dc2', node: 'pve3', ha: {} },
  ])
  await addNodeRule(harness, 'big', 'vm:100,vm:101', { nodes: 'pve2,pve3' })
  await harness.proxmox.createHaRule({
    rule: 'dcs',
    type: 'resource-affinity',
    affinity: 'negative',
    resources: 'vm:100,vm:101',
  })
  const { cluster } = harness.sim
  await cluster.clock.advance(120)

  expect(await readImpact(harness, 'pve3')).toEqual({ dc2: 'down until pve3 is back' })
  expect((await harness.say('impact')).state).not.toBe('ok')
  expect(visibleText(await harness.say('why dc2'))).toContain('If pve3 fails, HA finds no other node for it')

  cluster.nodes[0]!.config.ha.commands.push('enable-node-maintenance pve3')
  await cluster.clock.advance(120)
  const why = visibleText(await harness.say('why dc2'))
  expect(why).toMatch(/HA cannot move it away\. Group big prefers pve2, but rule dcs keeps it apart/)
  expect(why).not.toContain('Nothing to do')
})

test('a guest that cannot start on the next node of its group is not tried on a lower one', async () => {
  const harness = await openCluster('9.2', [
    { vmid: 100, name: 'dmz', node: 'pve1', ha: {}, bridgeOn: ['pve1', 'pve3'] },
  ])
  await harness.sim.cluster.clock.advance(60)
  expect(await readImpact(harness, 'pve1')).toEqual({ dmz: 'restarts on pve3' })

  await addNodeRule(harness, 'web', 'vm:100', { nodes: 'pve1:3,pve2:2,pve3:1' })
  const lab = await watch(harness)
  expect(await readImpact(harness, 'pve1')).toEqual({ dmz: 'stays down' })

  await failNode(lab, 'pve1')
  expect(visibleText(lab.card())).toContain('HA cannot start dmz: it tries only pve2')
})

test('a guest restarts away from the node that its rule avoids', async () => {
  const harness = await openCluster('9.2', [{ vmid: 100, name: 'erp', node: 'pve1', ha: {} }])
  await addNodeRule(harness, 'not2', 'vm:100', { nodes: 'pve2', affinity: 'negative', strict: true })
  await harness.sim.cluster.clock.advance(60)

  expect(await readImpact(harness, 'pve1')).toEqual({ erp: 'restarts on pve3' })
  expect(visibleText(await harness.say('why erp'))).toContain('Rule not2 keeps it away from pve2')
})

test('a rule with a key that Quorum does not know makes every answer unknown', async () => {
  const harness = await openCluster('9.2', [{ vmid: 100, name: 'erp', node: 'pve1', ha: {} }])
  await addNodeRule(harness, 'zoned', 'vm:100', { nodes: 'pve1,pve2' })
  harness.sim.cluster.nodes[0]!.config.ha.rules.get('zoned')!.keys.zone = 'east'
  const lab = await watch(harness)

  expect(await readImpact(harness, 'pve1')).toEqual({ erp: 'unknown' })
  expect(visibleText(await harness.say('why erp'))).toContain(
    'Rule zoned has a setting that Quorum does not know (zone)',
  )
  expect(visibleText(await harness.say('drill plan pve1'))).toContain('It is unknown what HA would move')
  await failNode(lab, 'pve1')
  expect(await readClaims(harness, lab, 'pve1', ['erp'])).toEqual({ erp: everywhere('unknown') })
})

test('a VM with the CPU type host is at risk when HA migrates it, but not when HA restarts it', async () => {
  const harness = await openCluster('9.2', [{ vmid: 100, name: 'fw', node: 'pve3', ha: {} }])
  const { cluster } = harness.sim
  cluster.nodes[0]!.config.guests.get(100)!.keys.cpu = 'host'
  cluster.nodes[2]!.hardware.cpuFlags += ' amx_tile'
  await cluster.clock.advance(60)

  expect(visibleText(await harness.say('impact pve3 kind:migrate'))).toContain(
    'its live migration can fail or crash it',
  )
  expect(await readImpact(harness, 'pve3')).toEqual({ fw: 'restarts on pve1' })
  expect(visibleText(await harness.say('impact pve3'))).not.toContain('CPU')

  cluster.nodes[0]!.hardware.cpuFlags += ' sev'
  await addNodeRule(harness, 'intel', 'vm:100', { nodes: 'pve3' })
  expect(visibleText(await harness.say('impact pve3'))).toContain('The failback can fail or crash it')
  expect(visibleText(await harness.say('drill plan pve3'))).toContain(
    'HA would migrate fw (vm:100) live to a CPU that lacks features',
  )
})
