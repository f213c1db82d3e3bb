/** Jobs on hosts, killed at every step: real Redis, the simulated cluster, one world for all. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { cutNetwork, cutPower, healNetwork, powerOn } from '../../../src/simulator/endpoints/nodes/node-power.ts'
import type { SimEvent, SimNode } from '../../../src/simulator/model/model.ts'
import { visibleText } from '../../card-text.ts'
import { openHaHarness } from '../../commands/fixtures/ha-harness.ts'
import type { CommandHarness } from '../../commands/fixtures/harness.ts'
import { simInstallation } from '../../fixtures/sim-installation.ts'
import { until } from '../../until.ts'

let harness: CommandHarness
let installation: Awaited<ReturnType<typeof simInstallation>>
let ticking = true
const host = (name: string): SimNode => harness.sim.cluster.nodes.find((one) => one.name === name)!
const tasks = (node: string, type: string) => host(node).tasks.filter((task) => task.type === type)

beforeAll(async () => {
  harness = await openHaHarness()
  installation = await simInstallation(harness)
  const tick = async () => {
    if (!ticking) return
    await harness.sim.cluster.clock.advance(1)
    setTimeout(tick, 5)
  }
  void tick()
})
afterAll(async () => {
  ticking = false
  await installation?.close()
  await harness?.close()
})

test('node shutdown: told once, and the card ends with what another member sees', async () => {
  const end = await installation.carryOut('node shutdown pve3')
  expect(end).toMatchObject({
    calls: ['hostPower'],
    card: { state: 'ok', title: expect.stringContaining('pve3: offline, and no longer answers') },
  })
  expect(end.processCount).toBeGreaterThan(4)
  expect(host('pve3').power).toBe('off')
})

test('node wake: a magic packet by another node, until it votes', async () => {
  host('pve3').wakeonlan = 'bc:24:11:00:00:03'
  const end = await installation.carryOut('node wake pve3')
  expect(end.card).toMatchObject({ state: 'ok', title: expect.stringContaining('pve3 is online: 3 of 3 votes') })
  // One too many does no harm; it is never the only one that was.
  expect([...new Set(end.calls)]).toEqual(['wakeHost'])
})

test('node wake by its power device, and no packet is sent', async () => {
  const { cluster } = harness.sim
  cutPower(cluster, host('pve3'))
  await until(
    async () => (await harness.proxmox.resources()).nodes.some(({ status }) => status === 'offline'),
    'pve3 to be missed',
  )
  const told: string[] = []
  const device = await simInstallation(harness, {
    powerDevices: {
      powerControl: () => ({ canCutPower: true, canCutNetwork: false, canCutStorage: false, restore: 'webhook' }),
      switchPower: async (node, to) => {
        told.push(`${node} ${to}`)
        powerOn(cluster, host(node))
      },
    },
  })
  const end = await device.carryOut('node wake pve3')
  await device.close()
  expect(end).toMatchObject({ calls: [], card: { state: 'ok' } })
  expect(told).toEqual(['pve3 on'])
})

test('node reboot: once, and back with a younger boot', async () => {
  const { bootedAt } = host('pve3')
  const end = await installation.carryOut('node reboot pve3')
  expect(end.card).toMatchObject({ state: 'ok', title: expect.stringContaining('rebooted, 3 of 3 votes present') })
  expect(visibleText(end.card)).not.toContain('2 of 3')
  expect(end.calls).toEqual(['hostPower'])
  expect(host('pve3').bootedAt).toBeGreaterThan(bootedAt)
})

test('node update-check: each repository asked once', async () => {
  const end = await installation.carryOut('node update-check')
  expect(end.card.state).toMatch(/ok|warning/)
  expect(end.calls).toEqual(['refreshUpdates', 'refreshUpdates', 'refreshUpdates'])
  expect(['pve1', 'pve2', 'pve3'].map((node) => tasks(node, 'aptupdate').length)).toEqual([1, 1, 1])
})

test('node set: the Wake-on-LAN address is set, and the enterprise repository is replaced', async () => {
  const end = await installation.carryOut('node set pve2 wakeonlan:bc:24:11:00:00:02 repository:no-subscription')
  expect(end).toMatchObject({ calls: ['setWakeAddress', 'addRepository', 'disableRepository'], card: { state: 'ok' } })
  expect(host('pve2').wakeonlan).toBe('bc:24:11:00:00:02')
  expect(host('pve2').repositories).toEqual({ enterprise: false, 'no-subscription': true })
})

test('node sync-time: chrony is restarted once', async () => {
  expect((await installation.carryOut('node sync-time pve2')).card.state).toBe('ok')
  expect(tasks('pve2', 'srvrestart').map(({ id }) => id)).toEqual(['chrony'])
})

test('node revert-network: discards the pending change that prevents another one', async () => {
  await harness.proxmox.createInterface('pve2', { iface: 'vmbr9', type: 'bridge' })
  const { error } = await harness.say('node network pve2 vmbr1 type:bridge', 'admin')
  expect(error?.commands).toEqual(['node revert-network pve2'])
  const end = await installation.carryOut('node revert-network pve2')
  expect(end).toMatchObject({ calls: ['revertNetwork'], card: { state: 'ok' } })
  expect(host('pve2').pendingInterfaces).toBeUndefined()
})

test('node network: node after node, noted and applied once on each', async () => {
  const end = await installation.carryOut('node network pve2,pve3 vmbr1 type:bridge ports:eno2')
  expect(end.card.state).toBe('ok')
  expect(end.calls).toEqual(['createInterface', 'applyNetwork', 'createInterface', 'applyNetwork'])
  for (const node of ['pve2', 'pve3']) {
    expect(tasks(node, 'srvreload')).toHaveLength(1)
    expect(host(node).interfaces.filter(({ iface }) => iface === 'vmbr1')).toHaveLength(1)
  }
  const [one, two] = ['pve2', 'pve3'].map((node) => tasks(node, 'srvreload')[0]!)
  expect(two!.starttime).toBeGreaterThanOrEqual(one!.endtime!)
})

test('node network: if a node does not come back, the card shows what to undo, and no other node is changed', async () => {
  const { cluster } = harness.sim
  const cut = (event: SimEvent) => {
    if (event.kind === 'task' && event.node.name === 'pve2' && event.task.type === 'srvreload' && event.task.endtime) {
      cutNetwork(cluster, event.node)
    }
  }
  cluster.listeners.add(cut)
  const end = await installation.carryOut('node network pve2,pve3 vmbr1 mtu:9000', { crashes: false }).finally(() => {
    cluster.listeners.delete(cut)
    healNetwork(cluster, host('pve2'))
  })
  expect(end).toMatchObject({
    calls: ['updateInterface', 'applyNetwork'],
    card: { state: 'failed', error: { code: 'network-not-back' } },
  })
  expect(end.card.error?.says).toContain('ifreload -a')
  const difference = {
    name: 'pve2: difference in /etc/network/interfaces',
    value: expect.stringContaining('+\tmtu 9000'),
  }
  expect(end.card.fields).toContainEqual(difference)
  expect(host('pve3').interfaces.find(({ iface }) => iface === 'vmbr1')?.mtu).toBeUndefined()
  await until(
    async () => (await harness.proxmox.resources()).nodes.every(({ status }) => status === 'online'),
    'all to be back',
  )
})

test('node drain and undrain: each machine moved once, failback set aside and given back', async () => {
  const { ha } = host('pve1').config
  ha.resources.set('vm:100', { sid: 'vm:100', type: 'vm', keys: { state: 'started', comment: 'shop' } })
  ha.rules.set('home', {
    rule: 'home',
    type: 'node-affinity',
    order: 1,
    keys: { resources: 'vm:100', nodes: 'pve1:2,pve2:1' },
  })
  const taken = async () => (await harness.proxmox.haStatus()).some(({ state }) => state === 'started')
  await until(taken, 'HA to take the machine', 20_000)
  const away = await installation.carryOut('node drain pve1')
  expect(away.card).toMatchObject({ state: 'warning', title: 'Node pve1: 3 guests migrated, 1 left' })
  expect(away.calls.filter((call) => call === 'updateHaResource')).toHaveLength(1)
  expect(away.calls.filter((call) => call === 'moveHaResource')).toHaveLength(1)
  expect(away.calls.filter((call) => call === 'migrateGuest')).toHaveLength(2)
  expect([100, 101, 102].map((vmid) => host('pve1').config.guests.get(vmid)?.node)).not.toContain('pve1')
  expect(ha.resources.get('vm:100')!.keys).toMatchObject({ failback: 0 })
  const home = await installation.carryOut('node undrain pve1')
  expect(home).toMatchObject({ calls: ['updateHaResource', 'migrateGuest', 'migrateGuest'], card: { state: 'ok' } })
  expect(ha.resources.get('vm:100')!.keys).toMatchObject({ failback: 1, comment: 'shop' })
  expect(installation.faults).toEqual([])
})
