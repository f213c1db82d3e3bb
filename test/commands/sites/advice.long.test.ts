/** Further advice for a lone host and for two nodes. advice.test.ts has the cases about quorum and data. */
import { expect, onTestFinished, test } from 'vitest'
import type { Message } from '../../../src/core/message.ts'
import { cutPower } from '../../../src/simulator/endpoints/nodes/node-power.ts'
import { addGuest } from '../../../src/simulator/odd/add-guest.ts'
import { restoreCluster, saveCluster } from '../../../src/simulator/saved-cluster.ts'
import { formCluster } from '../../../src/simulator/system/hosts.ts'
import { visibleText } from '../../card-text.ts'
import { openSite } from './small-site.ts'

test.for(['single', 'pair'] as const)(
  '%s is healthy, and keeps its hosts when it is reset or saved',
  async (scenario) => {
    const harness = await openSite({ scenario })
    for (const line of ['status', 'down', 'health', 'capacity'])
      expect((await harness.say(line)).state, line).toBe('ok')

    const { sim } = harness
    const reset = (to: string) =>
      fetch(`${sim.control}/api/lab/reset`, {
        method: 'POST',
        headers: { 'content-type': 'application/json' },
        body: JSON.stringify({ scenario: to }),
      })
    expect((await reset('cluster')).status).toBe(400)
    expect((await reset(scenario)).status).toBe(200)

    const restored = await restoreCluster(saveCluster(sim))
    onTestFinished(() => restored.close())
    expect(restored.endpoints).toHaveLength(sim.endpoints.length)
    expect(restored.cluster.nodes[0]!.config.guests).toEqual(sim.cluster.nodes[0]!.config.guests)
  },
)

test('a lone host is told what its guests do, and nothing of quorum or HA', async () => {
  const harness = await openSite({ scenario: 'single' })
  delete harness.sim.cluster.nodes[0]!.config.guests.get(201)!.keys.onboot

  const impact = await harness.say('impact pve1')
  expect(JSON.stringify(impact)).not.toMatch(/quorum|\bha\b|drill/i)
  expect(impact.title).toContain('dns would stay down')
  expect(impact.fields).toMatchObject([
    { name: 'dns', value: 'It does not start at boot. To change that: vm set 201 onboot:true' },
    { name: expect.stringMatching(/^proxy, .* down until pve1 is back$/), value: 'It would start at boot of pve1.' },
  ])
  expect((await harness.say('vm set 201 onboot:true')).state).toBe('queued')

  const says = 'This needs a second node, and there is only one.'
  expect((await harness.say('drill run pve1', 'admin')).error).toMatchObject({ code: 'only-node', says })
  expect((await harness.say('node drain pve1', 'admin')).error).toMatchObject({ code: 'nothing-moves', says })
  expect((await harness.say('help', 'admin')).actions?.[0]?.line).toBe('ct create')
})

test('two nodes with ZFS are led to HA by replication', async () => {
  const harness = await openSite({ scenario: 'pair' })
  const { cluster } = harness.sim
  const { replication } = cluster.nodes[0]!.config
  const running = { node: 'pve2', state: 'running' } as const
  addGuest(cluster, { ...running, vmid: 110, name: 'thin', keys: { scsi0: 'local-lvm:vm-110-disk-0' } })
  addGuest(cluster, { ...running, vmid: 111, name: 'mail', keys: { scsi0: 'tank:vm-111-disk-0' } })

  const commands = ['vm disk move 110 disk:scsi0 storage:tank']
  expect((await harness.say('ha add thin')).error).toMatchObject({ code: 'ha-local-disk', commands })
  expect((await harness.say('ha add mail')).error?.hint).toContain('add a job to pve1 under "Replication"')
  for (const line of ['why mail', 'impact pve2']) {
    const card = visibleText(await harness.say(line))
    expect(card).toContain('needs a replication job')
    expect(card).not.toContain('ha add')
  }

  replication!.set('111-0', { guest: 111, target: 'pve1' })
  expect(visibleText(await harness.say('why mail'))).toContain('ha add 111')
  expect((await harness.say('ha add mail')).state).toBe('queued')

  replication!.delete('100-0')
  expect((await harness.say('drill run pve1', 'admin')).error?.says).toContain(
    'web (vm:100) cannot start on another node. First add a replication job in Proxmox.',
  )
})

test('the last node of two is offered no drill, and a guest without a backup no restore test', async () => {
  const harness = await openSite({ scenario: 'pair' })
  const { cluster } = harness.sim
  expect((await harness.say('backup test screen web', 'admin')).error?.hint).toBe('backup verify web')
  addGuest(cluster, { vmid: 104, name: 'new', node: 'pve1', state: 'stopped', keys: {} })
  await cluster.clock.advance(15)
  expect((await harness.say('backup test screen new', 'admin')).error?.hint).toBe('backup list new')

  cutPower(cluster, cluster.nodes[1]!)
  await cluster.clock.advance(300)
  expect((await harness.say('drill overdue', 'admin')).text).toMatch(/^The cluster cannot do without pve1 now/)
})

test('a lone host is not offered Ceph, and an update says that no node takes over', async () => {
  const harness = await openSite({ scenario: 'single' })

  expect((await harness.say('ceph status')).actions ?? []).toEqual([])

  const update = await harness.say('node update shutdown:true', 'admin')
  expect(update.state).toBe('waiting')
  expect(visibleText(update)).toContain('There is only one node')
})

test('a cluster of one node gets no fields or rows on quorum', async () => {
  const harness = await openSite({ scenario: 'single' })
  formCluster(harness.sim.cluster.nodes, 'office')
  await harness.sim.cluster.clock.advance(60)
  const listLabels = ({ fields = [], table }: Message) =>
    [...fields.map(({ name }) => name), ...(table?.rows.map(([first]) => first) ?? [])].join()

  for (const line of ['impact pve1', 'node shutdown pve1', 'node reboot pve1', 'node check']) {
    const card = await harness.say(line, 'admin')
    expect(card.error, line).toBeUndefined()
    expect(listLabels(card), line).not.toMatch(/quorum|votes/i)
  }
})
