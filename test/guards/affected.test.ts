/** A plan names whom it affects, and a guest that has lost its bridge is explained. */
import { describe, expect, test } from 'vitest'
import { visibleText } from '../card-text.ts'
import { fieldOf } from '../commands/fixtures/ha-harness.ts'
import { addSoundContainer, addSoundVm, configOf, linesOf } from '../features/health/healthy-cluster.ts'
import { open } from '../features/health/open-health.ts'

const onBridge = (bridge: string) => ({ net0: `virtio,bridge=${bridge}` })

/** On pve1, vmbr1 is on bond0, vmbr2 on a VLAN of that bond, and vmbr3 has no port. */
async function openWithBridges() {
  const opened = await open()
  const { sim } = opened
  sim.nodes[0]!.interfaces.push(
    { iface: 'bond0', type: 'bond', slaves: 'eno2 eno3' },
    { iface: 'bond0.30', type: 'vlan' },
    { iface: 'vmbr1', type: 'bridge', bridge_ports: 'bond0', bridge_vlan_aware: 1 },
    { iface: 'vmbr2', type: 'bridge', bridge_ports: 'bond0.30' },
    { iface: 'vmbr3', type: 'bridge' },
  )
  addSoundVm(sim, 100, { keys: onBridge('vmbr1,tag=20') })
  addSoundContainer(sim, 101)
  configOf(sim).guests.get(101)!.keys.net1 = 'name=eth1,bridge=vmbr1'
  addSoundVm(sim, 102, { keys: onBridge('vmbr2') })
  addSoundVm(sim, 103, { keys: onBridge('vmbr0') })
  addSoundVm(sim, 104, { node: 'pve2', state: 'ha', keys: onBridge('vmbr3') })
  await sim.clock.advance(40)
  return opened
}

describe('node network', () => {
  test('refuses to remove the bridge of a stopped VM and a running container', async () => {
    const { harness } = await openWithBridges()
    expect((await harness.say('node network pve1 vmbr1 remove:true', 'admin')).error).toMatchObject({
      code: 'network-bridge-used',
      says: expect.stringContaining(': VM 100 (app100), CT 101 (app101).'),
    })
  })

  test.each([
    ['bond0 remove:true', ['app100', 'app101', 'app102']],
    ['bond0 ports:eno2', ['app100', 'app101', 'app102']],
    ['bond0.30 remove:true', ['app102']],
    ['vmbr1 aware:false', ['app100', 'app101']],
    ['vmbr3 remove:true', ['app104']],
    ['vmbr1 comment:guests', []],
  ])('the plan of %s names %j', async (change, names) => {
    const { harness } = await openWithBridges()
    const card = await harness.say(`node network pve1 ${change}`, 'admin')
    expect(card.error).toBeUndefined()
    expect(
      linesOf(card)
        .join()
        .match(/app\d+/g) ?? [],
    ).toEqual(names)
  })
})

describe('a bridge that the node does not list', () => {
  test('is named by why and by health', async () => {
    const { harness, sim, health } = await open()
    addSoundVm(sim, 100, { state: 'running', keys: onBridge('vmbr1') })

    const sentence = expect.stringContaining('bridge vmbr1, which is missing on pve1')
    expect(linesOf(await health())).toEqual([sentence])
    expect(await harness.say('why 100')).toMatchObject({ state: 'warning', text: sentence })
  })

  test('is unknown if the token may not see it', async () => {
    const { harness, sim, health } = await open()
    addSoundVm(sim, 100, { state: 'running', keys: onBridge('vmbr0') })
    const ugid = harness.sim.readToken.id
    configOf(sim).access.acl.push({ path: '/sdn', type: 'token', ugid, roleid: 'PVEVMUser', propagate: true })

    expect(linesOf(await health('health bridges'))).toEqual([expect.stringContaining('SDN.Audit')])
    expect(visibleText(await harness.say('why 100'))).not.toContain('is missing')
  })
})

describe('a group of accounts', () => {
  async function openWithGroup() {
    const { harness, sim } = await open()
    const { realms, groups, users, acl } = configOf(sim).access
    realms.set('school', { realm: 'school', type: 'ad', options: {} })
    for (const groupid of ['teachers-school', 'students-school', 'local']) groups.set(groupid, { groupid })
    users.set('ana@school', {
      userid: 'ana@school',
      enable: true,
      expire: 0,
      groups: ['teachers-school'],
      tokens: new Map(),
    })
    acl.push({ path: '/vms', type: 'group', ugid: 'teachers-school', roleid: 'PVEVMUser', propagate: true })
    return harness
  }

  test('has its permissions and members in the plan of a sync', async () => {
    const card = await (await openWithGroup()).say('access realm sync school seen:abc', 'admin')
    expect(fieldOf(card, 'Group teachers-school')).toBe('PVEVMUser (/vms). Members before the sync: ana@school')
    expect(fieldOf(card, 'Groups without permissions')).toBe('students-school')
    expect(fieldOf(card, 'Warning')).toContain('follow the directory')
  })

  test.each(['grant teachers-school role:PVEAuditor', 'revoke teachers-school'])(
    'has its members in access %s',
    async (line) => {
      const card = await (await openWithGroup()).say(`access ${line} path:/vms`, 'admin')
      expect(fieldOf(card, 'Members')).toBe('ana@school')
    },
  )
})

test('a change of an HA group names its guests', async () => {
  const { harness, sim } = await open()
  addSoundVm(sim, 100, { state: 'ha' })
  await sim.clock.advance(40)
  await harness.proxmox.createHaRule({ rule: 'web', type: 'node-affinity', resources: 'vm:100', nodes: 'pve1' })

  expect(fieldOf(await harness.say('ha group set web nodes:pve2', 'admin'), 'Guests')).toBe('app100 (vm:100)')
})

test.each([
  'remove NASAccess',
  'update NASAccess disabled:true',
  'update NASAccess nodes:pve1',
  'update NASAccess content:iso',
])('storage %s names the backup job that writes there', async (line) => {
  const { harness, sim } = await open()
  configOf(sim).guests.clear()
  expect(linesOf(await harness.say(`storage ${line}`, 'admin'))).toContainEqual(
    expect.stringMatching(/backup jobs .*: nightly\.$/),
  )
})
