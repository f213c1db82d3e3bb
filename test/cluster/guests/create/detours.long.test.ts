/** Clones and disks that Proxmox accepts only in two steps or at a risk: the suggested lines must lead to their end. */
import { expect, test } from 'vitest'
import { GiB } from '../../../../src/core/values/args.ts'
import { done, warningsOf } from '../../../commands/fixtures/ha-harness.ts'
import { openSite, type Site } from '../../../guards/guard-case.ts'
import { addLuns } from '../../../refusals/new-guest-setups.ts'

/** Opens a cluster with the ZFS pool `tank` on pve1, `ssd` on pve2, and the template `gold` on `storage`. */
async function openWithTemplate(storage: string): Promise<Site> {
  const site = await openSite('cluster')
  for (const [index, pool] of ['tank', 'ssd'].entries()) {
    const node = site.node(index + 1)
    const settings = { content: ['images', 'rootdir'], shared: false, disable: false, nodes: [node.name] }
    site.config.storages.set(pool, { ...settings, storage: pool, type: 'zfspool', options: { pool } } as never)
    node.local.set(pool, { total: 500 * GiB, baseUsed: 0, volumes: [] })
  }
  const keys = { scsi0: `${storage}:base-300-disk-0,size=1G`, net0: 'virtio,bridge=vmbr0' }
  site.addVm({ vmid: 300, name: 'gold', node: 'pve1', state: 'template', keys })
  await site.wait(30)
  return site
}

/** Types a line that is refused, presses the card's button, and then types the line that its text names. */
async function followAdvice(site: Site, line: string): Promise<void> {
  const { error, actions = [] } = await site.harness.say(line)
  const secondStep = /`(.+)`/.exec(error!.says)![1]!
  for (const step of [actions[0]!.line!, secondStep]) {
    await done(site.harness, step)
    await site.wait(30)
  }
}

test.each([
  ['tank', 'vm create z1 template:gold node:pve2', 'Storage'],
  ['tank', 'vm create z1 template:gold node:pve2 storage:ssd', 'ssd'],
  ['tank', 'vm create z1 template:gold node:pve2 disk:ssd:2G', 'ssd'],
  ['tank', 'vm create z1 template:gold node:pve2 storage:Storage', 'Storage'],
  ['tank', 'vm clone gold z1 node:pve2 storage:ssd', 'ssd'],
  ['tank', 'vm clone gold z1 node:pve2 storage:local-lvm', 'local-lvm'],
  ['tank', 'vm create z1 template:gold node:pve2 start:false', 'Storage'],
  ['Storage', 'vm create z1 template:gold node:pve2 storage:ssd', 'ssd'],
  ['Storage', 'vm clone gold z1 node:pve2 storage:ssd', 'ssd'],
])('with a template on %s, the advice for "%s" brings the VM to %s on pve2', async (storage, line, finalStorage) => {
  const site = await openWithTemplate(storage)

  await followAdvice(site, line)

  const created = [...site.config.guests.values()].find(({ keys }) => keys.name === 'z1')
  expect(created).toMatchObject({ node: 'pve2', keys: { scsi0: expect.stringMatching(`^${finalStorage}:vm-`) } })
})

test('the advice for a container on a local pool brings it to the other node too', async () => {
  const site = await openWithTemplate('tank')
  site.addVm({ vmid: 310, name: 'wiki', node: 'pve1', keys: { rootfs: 'tank:subvol-310-disk-0,size=1G' } })

  await followAdvice(site, 'ct clone wiki z1 node:pve2 storage:ssd vmid:311')

  expect(site.config.guests.get(311)).toMatchObject({ node: 'pve2', keys: { rootfs: expect.stringMatching('^ssd:') } })
})

test("a container's local disk is cloned to another node if the copy is on shared storage", async () => {
  const site = await openSite('cluster')
  site.addVm({ vmid: 300, name: 'wiki', keys: { rootfs: 'local-lvm:vm-300-disk-0,size=1G' } })

  await done(site.harness, 'ct clone wiki copy node:pve2 storage:Storage vmid:301')

  expect(site.config.guests.get(301)?.node).toBe('pve2')
})

test('a container that Quorum is cloning can be cloned again, but not one that somebody else has locked', async () => {
  const site = await openSite('cluster')
  site.addVm({ vmid: 300, name: 'wiki', keys: { rootfs: 'local-lvm:vm-300-disk-0,size=1G' } }).lock = 'disk'
  const clone = () => site.harness.say('ct clone wiki copy --explain')
  expect((await clone()).error?.code).toBe('container-locked')

  const job = { worker: 'vm-clone', payload: { source: 300 }, state: 'running', subjects: { changes: [], uses: [] } }
  site.harness.services.work.listCurrent = async () => [job as never]

  expect((await clone()).error).toBeUndefined()
})

test.each([
  'vm create app node:pve1 disk:local-lvm:100G',
  'ct create app node:pve1 disk:local-lvm:100G',
  'vm create app template:9000 disk:100G',
  'vm clone 9000 app full:true',
])('"%s" may overcommit a thin pool after a confirmation', async (line) => {
  const site = await openSite('cluster')
  site.node(1).local.get('local-lvm')!.baseUsed = 310 * GiB

  const card = await site.harness.say(line)

  expect(card.state).toBe('waiting')
  expect(warningsOf(card).join()).toContain('local-lvm has less free space than the new disks can grow to')
})

test('an iSCSI target is never the default storage of a disk', async () => {
  const site = await openSite('cluster')
  site.config.storages.delete('Storage')
  await addLuns(site)

  expect((await site.harness.say('vm create app')).state).toBe('queued')
})

test('a container may have a limit of more cores than its node has', async () => {
  const { harness } = await openSite('cluster')

  expect((await harness.say('ct create app cores:64')).state).toBe('queued')
})
