/** Commands with a token from which Proxmox hides a part of a list. */

import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { requireWholeLists } from '../../../src/core/evidence/hidden-lists.ts'
import { cutPower } from '../../../src/simulator/endpoints/nodes/node-power.ts'
import { visibleText } from '../../card-text.ts'
import { CommandHarness } from '../../commands/fixtures/harness.ts'
import { addBareVm, addSoundVm, configOf } from '../../features/health/healthy-cluster.ts'

let harness: CommandHarness

beforeAll(async () => {
  harness = await CommandHarness.open({ speed: 0 })
  const { cluster } = harness.sim
  const { access, storages } = configOf(cluster)

  addSoundVm(cluster, 100, { keys: { unused0: 'Storage:vm-100-disk-1' } })
  addSoundVm(cluster, 101, { keys: { ide2: 'NASAccess:iso/Win11.iso,media=cdrom', scsi1: 'Storage:vm-100-disk-1' } })
  addBareVm(cluster, 102, { node: 'pve3' })
  access.pools.set('web', { poolid: 'web', vmids: new Set([100]), storages: new Set() })
  const options = { portal: '172.16.1.30', target: 'iqn.2001-05.com.example:array.lun0' }
  storages.set('array', { storage: 'array', type: 'iscsi', content: [], shared: true, disable: false, options })
  await cluster.clock.advance(30)
})

afterAll(() => harness.close())

/** A role on a deeper path replaces the inherited ones, for both tokens of the user. */
function limitTo(path: string, ...privileges: string[]): void {
  const { acl, roles } = configOf(harness.sim.cluster).access
  const roleid = `Limited${acl.length}`
  roles.set(roleid, new Set(privileges))
  acl.push({ path, type: 'user', ugid: 'quorum@pve', roleid, propagate: true })
  onTestFinished(() => void acl.pop())
}

async function expectHidden(line: string, privilege: string): Promise<void> {
  const { error } = await harness.say(line, 'admin')
  expect(error).toMatchObject({ code: 'list-hidden', says: expect.stringContaining(privilege) })
}

test.each([
  ['storage remove NASAccess', 'VM.Audit', '/vms/101'],
  ['storage update NASAccess content:backup', 'VM.Audit', '/vms/101'],
  ['storage delete NASAccess:iso/Win11.iso', 'VM.Audit', '/vms/101'],
  ['node network pve1 eno1 mtu:9000', 'SDN.Audit', '/sdn'],
  ['access grant root@pam role:PVEAuditor path:/', 'Sys.Audit', '/access'],
  ['vm list pool:web', 'Pool.Audit', '/pool/web'],
  ['vm start pool:web', 'Pool.Audit', '/pool/web'],
  ['backup schedule pool:web at:02:30 keep:1', 'Pool.Audit', '/pool/web'],
])('%s names %s, which the token lacks on %s', async (line, privilege, path) => {
  limitTo(path, 'Mapping.Audit')
  await expectHidden(line, privilege)
})

test.each(['vm disk delete app100 unused0', 'vm disk move app100 unused0 local-lvm'])(
  '%s asks, because a hidden guest may use the disk',
  async (line) => {
    limitTo('/vms/101', 'Mapping.Audit')
    const card = await harness.say(line, 'admin')
    expect([card.state, visibleText(card)]).toEqual([
      'waiting',
      expect.stringMatching(/hidden from Quorum: .*VM\.Audit/),
    ])
  },
)

test.each([
  ['vm start app101', 'unknown-guest-near', 'VM.Audit', '/vms/101'],
  ['storage show NASAccess', 'no-storage', 'Datastore.Audit', '/storage/NASAccess'],
  ['backup restore app100', 'no-backup', 'Datastore.Audit', '/storage/NASAccess'],
  ['vm nic add app100 bridge:vmbr0', 'unknown-bridge', 'SDN.Audit', '/sdn'],
])('%s keeps the code %s, and names %s, which the token lacks on %s', async (line, code, privilege, path) => {
  limitTo(path, 'Mapping.Audit')
  const { error } = await harness.say(line, 'admin')
  expect(error).toMatchObject({ code, says: expect.stringContaining(`it lacks ${privilege}`) })
})

test.each([
  ['task list', 'Sys.Audit', '/nodes/pve1'],
  ['node network', 'SDN.Audit', '/sdn'],
  ['access list', 'Sys.Audit', '/access'],
  ['access realm list', 'Sys.Audit', '/access/groups'],
])('%s shows what it sees, and names %s, which the token lacks on %s', async (line, privilege, path) => {
  limitTo(path, 'Mapping.Audit')
  const card = await harness.say(line, 'admin')
  expect(card.error).toBeUndefined()
  expect(card.fields?.find(({ name }) => name === 'Hidden')?.value).toContain(privilege)
})

test('pools are not taken for hidden on a Proxmox that reports their path as /pools', async () => {
  const permissions = async () => ({ '/pools': { 'Pool.Audit': true } })
  await expect(requireWholeLists({ permissions }, ['pools'])).resolves.toBeUndefined()
})

describe('an acting token that may only audit the storages', () => {
  test.each([
    ['storage contents Storage', 'VM.Config.Disk'],
    ['storage contents array', 'Datastore.Allocate'],
    ['storage delete Storage:vm-100-disk-1', 'VM.Config.Disk'],
    [
      'storage add more type:lvm vg:vg_more base:array:0.0.1.scsi-36001405c0ffee000000000000000001',
      'Datastore.Allocate',
    ],
  ])('%s names %s', async (line, privilege) => {
    limitTo('/storage', 'Datastore.Audit')
    limitTo('/vms', 'VM.Audit')
    limitTo('/pool', 'Pool.Audit')
    await expectHidden(line, privilege)
  })

  test.each(['backup list', 'backup list app100', 'backup restore app100'])(
    '%s does not deny a backup',
    async (line) => {
      limitTo('/storage', 'Datastore.Audit')
      expect((await harness.say(line, 'admin')).error?.code).toBe('storages-unread')
    },
  )

  test('still gets a whole list of ISO images', async () => {
    limitTo('/storage', 'Datastore.Audit')
    expect((await harness.say('storage contents NASAccess content:iso')).state).toBe('info')
    expect((await harness.say('storage contents NASAccess')).state).toBe('warning')
  })
})

test('a token that sees the backups of some guests answers for those', async () => {
  limitTo('/storage', 'Datastore.Audit', 'Datastore.AllocateSpace')
  limitTo('/vms/101', 'VM.Audit')

  const card = await harness.say('backup list app100')
  expect(card.table?.rows).toHaveLength(1)
  expect(card.state).not.toBe('warning')
  expect((await harness.say('backup list app101')).error?.code).toBe('storages-unread')
})

test('a node is not removed while it may have hidden guests', async () => {
  const { cluster } = harness.sim
  cutPower(cluster, cluster.nodes[2]!)
  await cluster.clock.advance(60)
  cluster.clock.pause = cluster.clock.advance
  harness.hasRootWorker = true

  limitTo('/vms/102', 'Mapping.Audit')
  await expectHidden('cluster remove pve3 unplugged:yes', 'VM.Audit')
})
