/** Jobs on the guests of the scenario `odd`, from the chat to the cluster and with the read token for plans. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { TestInstallation } from '../../fixtures/test-installation.ts'
import type { Chat } from '../../fixtures/web-chat.ts'
import { Channel, guestsOf } from './installation.ts'

let installation: TestInstallation
let chat: Chat

beforeAll(async () => {
  installation = await TestInstallation.start({ speed: 50, scenario: 'odd' })
  // At this speed, a node with HA guests would reset itself on a busy machine.
  installation.sim.cluster.nodes[0]!.config.ha.resources.clear()
  ;[chat] = await Promise.all([installation.bot('odd'), installation.localWorker('odd')])
})
afterAll(() => installation.close())

const guest = (name: string) => guestsOf(installation).find((one) => one.name === name)!
const volumes = () => installation.sim.cluster.shared.get('lvm:vg_array')!.volumes.map(({ name }) => name)

test.concurrent('a VM boots again from a disk that was detached and attached', async () => {
  const channel = new Channel(chat)
  await channel.done('vm set spice-usb boot:scsi0 tags:Prod,Web')
  await channel.done('vm stop spice-usb')
  await channel.done('vm disk detach spice-usb scsi0')
  await channel.done('vm disk attach spice-usb bus:sata')
  expect(guest('spice-usb').keys).toMatchObject({
    sata0: 'Storage:vm-307-disk-0,size=8G',
    boot: 'order=sata0',
    tags: 'Prod;Web',
  })
  expect(guest('spice-usb').keys.unused0).toBeUndefined()
})

test.concurrent('a container attaches an unused disk, and deletes it after an approval', async () => {
  const channel = new Channel(chat)
  await channel.done('ct disk attach local-folder unused0 path:/old')
  expect(guest('local-folder').keys.mp1).toBe('Storage:vm-306-disk-1,backup=1,mp=/old,size=8G')
  await channel.press(await channel.type('ct disk delete local-folder mp1'), 'Detach')
  expect((await channel.done('ct disk delete local-folder unused0')).decisions).toEqual(['confirm', 'approve'])
  expect(volumes()).not.toContain('vm-306-disk-1')
})

test.concurrent('raw disks become qcow2 on their storage, and then have snapshots', async () => {
  const channel = new Channel(chat)
  await channel.done('vm stop raw-windows')
  expect((await channel.type('vm snapshot raw-windows first')).state).toBe('refused')
  for (const disk of ['scsi0', 'efidisk0', 'tpmstate0'])
    await channel.done(`vm disk move raw-windows ${disk} vmfiles format:qcow2`)
  await channel.done('vm snapshot raw-windows first')
  expect(guest('raw-windows').snapshots).toHaveLength(1)
})

test.concurrent('a cloud-init drive migrates, and moves once its VM is stopped', async () => {
  const channel = new Channel(chat)
  await channel.done('vm migrate local-cloudinit pve3')
  await channel.press(await channel.type('vm disk move local-cloudinit ide2 Storage'), 'Shut down')
  await channel.done('vm disk move local-cloudinit ide2 Storage')
  expect(volumes()).toContain('vm-304-cloudinit')
})

test.concurrent('a replicated VM migrates live, and is then replicated back', async () => {
  await new Channel(chat).done('vm migrate replicated-no-ha pve2')
  expect(guest('replicated-no-ha')).toMatchObject({
    node: 'pve2',
    process: { qmpstatus: 'running' },
    keys: { scsi0: 'tank:vm-301-disk-0,size=8G' },
  })
  expect(installation.sim.cluster.nodes[0]!.config.replication!.get('301-0')!.target).toBe('pve1')
})

test.concurrent('a disk without a stated size grows by what was asked', async () => {
  await new Channel(chat).done('vm disk resize no-size +10G')
  expect(guest('no-size').keys.scsi0).toBe('Storage:vm-310-disk-0,size=18G')
})

test.concurrent('a file system that did not grow is a warning', async () => {
  const card = await new Channel(chat).type('ct disk resize broken-resize +1G')
  expect(card.state).toBe('warning')
  expect(JSON.stringify(card)).toContain('resize2fs')
})

test.concurrent('an unused disk moves, and deleting its VM leaves the volume of another guest', async () => {
  const channel = new Channel(chat)
  await channel.done('vm disk move physical-disk unused0 vmfiles')
  expect(guest('physical-disk').keys.unused0).toBe('vmfiles:311/vm-311-disk-0.qcow2')
  await channel.done('vm delete physical-disk')
  expect(volumes()).toContain('vm-310-disk-1')
  expect(volumes()).not.toContain('pm-5e0c91ab_311')
})
