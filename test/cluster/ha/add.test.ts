import { expect, onTestFinished, test } from 'vitest'
import { visibleText } from '../../card-text.ts'
import { openHaHarness } from '../../commands/fixtures/ha-harness.ts'
import { openCluster } from './failing-cluster.ts'

test('ha add names no rule if the guest only has to leave a node in maintenance mode', async () => {
  const harness = await openHaHarness()
  onTestFinished(() => harness.close())
  const { clock, nodes } = harness.sim.cluster
  await harness.proxmox.createHaResource({ sid: 'vm:100' })
  await clock.advance(60)
  nodes[0]!.config.ha.commands.push('node-maintenance enable pve1')
  await clock.advance(60)

  const explain = async (language: string) => visibleText(await harness.say('ha add db --explain', 'admin', language))
  expect(await explain('en')).toContain('HA may migrate it to pve2, pve3, because pve1 takes no guests now.')
  expect(await explain('es')).toContain('HA puede hacer la migración a pve2, pve3, porque pve1 no recibe guests ahora.')
})

test('ha add suggests a name for a new group that no draft has', async () => {
  const harness = await openCluster('9.2', [])
  const { cluster } = harness.sim
  for (const node of cluster.nodes.slice(0, 2)) node.interfaces.push({ iface: 'vmbr1', type: 'bridge', active: 1 })
  await harness.proxmox.createGuest('pve1', 'qemu', { vmid: 100, name: 'web1', net0: 'virtio,bridge=vmbr1' })
  await cluster.clock.advance(20)
  await harness.say('ha group create guest-100 nodes:pve3', 'admin')

  const { error } = await harness.say('ha add 100', 'admin')
  expect(error?.hint).toContain('ha group create guest-100-2 nodes:pve1,pve2 restricted:true')
})

test('a guest whose storage is on two nodes is offered a restricted group, and not an override', async () => {
  const harness = await openHaHarness()
  onTestFinished(() => harness.close())
  harness.sim.cluster.nodes[0]!.config.storages.get('Storage')!.nodes = ['pve1', 'pve2']

  const { error } = await harness.say('ha add web')
  expect(error?.commands).toEqual([
    'ha group create guest-100 nodes:pve1,pve2 restricted:true',
    'ha add 100 group:guest-100',
  ])

  const [repaired] = (await harness.say('ha group create shop pve1,pve2 guests:web')).error!.commands!
  expect(repaired).toMatch(/^ha group create shop .*guests:web restricted:true$/)
  expect((await harness.say(repaired!)).state).toBe('queued')
})

test('the hint of a refused `ha group set` keeps the group', async () => {
  const harness = await openHaHarness()
  onTestFinished(() => harness.close())
  await harness.machine(105, 'web2', { config: { scsi0: 'local-lvm:1' } })
  await harness.say('ha group create shop pve1,pve2')

  const { error } = await harness.say('ha group set shop guests:web2')
  const line = 'ha group set shop guests:web2 anyway:true'
  expect(error?.hint).toContain(line)
  expect((await harness.say(line)).state).toBe('queued')
})
