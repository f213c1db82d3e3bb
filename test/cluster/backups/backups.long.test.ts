import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import type { Message } from '../../../src/core/message.ts'
import { createProxmoxWriter } from '../../../src/proxmox/client.ts'
import type { InterceptedCall } from '../../../src/simulator/model/intercept.ts'
import { addOddBackups } from '../../../src/simulator/odd/backups.ts'
import { addVm, waitForTask } from '../../commands/fixtures/example-cluster.ts'
import { TestInstallation, until } from '../../fixtures/test-installation.ts'
import type { Chat } from '../../fixtures/web-chat.ts'
import { Channel, fieldOf, guestsOf, tasksOf } from '../guests/installation.ts'

let installation: TestInstallation
let chat: Chat
let proxmox: ReturnType<typeof createProxmoxWriter>
const afterCall: ((call: InterceptedCall) => void)[] = []

beforeAll(async () => {
  installation = await TestInstallation.start({ speed: 50 })
  const { endpoints, token, readToken, ca, root, cluster } = installation.sim
  addOddBackups(cluster)
  cluster.intercept = async (call, carryOut) => {
    const reply = await carryOut()
    for (const listener of afterCall) listener(call)
    return reply
  }
  proxmox = createProxmoxWriter({ cluster: 'main', endpoints, auth: { token }, tls: { ca } })
  const tls = { ca: `${installation.folder}/ca.pem` }
  const settings = {
    clusters: [{ name: 'main', endpoints, tokens: { read: readToken, act: token }, tls, root }],
    roles: [{ role: 'admin', who: ['web:admin', 'web:operator'] }],
  }
  await installation.localWorker('backups', settings, {
    root: true,
    tempo: 4,
    labTime: () => cluster.clock.now() * 1000,
  })
  chat = await installation.bot('backups', settings)
})

afterAll(async () => {
  await proxmox.close()
  await installation.close()
})

const guest = (name: string) => guestsOf(installation).find((one) => one.name === name)!
const vm = (vmid: number) => ({ node: 'pve1', kind: 'qemu', vmid }) as const
const warningsOf = ({ fields = [] }: Message) =>
  fields
    .filter(({ name }) => name === 'Warning')
    .map(({ value }) => value)
    .join('\n')
const tun = 'lxc.cgroup2.devices.allow: c 10:200 rwm'

async function addContainer(vmid: number, hostname: string, more = {}) {
  const ostemplate = 'local:vztmpl/debian-12-standard_12.12-1_amd64.tar.zst'
  const params = { vmid, hostname, ostemplate, storage: 'local-lvm', rootfs: 'local-lvm:1', ...more }
  await waitForTask(proxmox, await proxmox.createGuest('pve1', 'lxc', params))
}

async function replaceVm(vmid: number, name: string) {
  await waitForTask(proxmox, await proxmox.deleteGuest(vm(vmid)))
  await addVm(proxmox, vmid, name)
}

describe.concurrent('a VMID that is used again', () => {
  test('Start on the card of a deleted VM does not start its namesake', async () => {
    const channel = new Channel(chat)
    const line = 'vm create twin vmid:501 disk:1G memory:64M'
    const first = await channel.done(line)
    await channel.done('vm delete twin')
    const second = await channel.done(line)
    expect(first.actions?.find(({ label }) => label === 'Start')?.id).toBe('run.vm.start.501')
    expect((await channel.press(first, 'Start')).error?.code).toBe('another-guest')
    expect(guest('twin').process).toBeUndefined()
    expect((await channel.press(second, 'Start')).state).toBe('ok')
  })

  test.for([
    [502, 'pbs'],
    [503, 'NASAccess'],
  ] as const)('VM %i is itself again when it is restored from %s', async ([vmid, storage]) => {
    const channel = new Channel(chat)
    const name = `phoenix${vmid}`
    const created = await channel.done(`vm create ${name} vmid:${vmid} disk:1G memory:64M`)
    const { net0 } = guest(name).keys
    await channel.done(`backup run ${name} storage:${storage}`)
    await channel.done(`vm delete ${name}`)
    await channel.done(`backup restore ${vmid} vmid:${vmid} name:${name}`)
    expect(guest(name).keys.net0).toBe(net0)
    expect((await channel.type(`backup list ${name}`)).table?.rows).toHaveLength(1)
    expect((await channel.press(created, 'Start')).state).toBe('ok')
  })

  test('a container is neither protected nor overwritten by the backup of its namesake', async () => {
    const channel = new Channel(chat)
    await addContainer(504, 'wages')
    const id = fieldOf(await channel.done('backup run wages'), 'Backup')
    await channel.done('ct delete wages')
    await addContainer(504, 'wages')
    expect(fieldOf(await channel.type('backup list'), 'No backup found')).toContain('wages')
    expect((await channel.type('backup restore wages overwrite:true')).error?.code).toBe('backup-of-earlier-guest')
    const { error } = await channel.type(`backup restore wages ${id} overwrite:true`)
    expect(error?.code).toBe('overwrite-with-other-guest')
    expect((await channel.done(error!.commands![0]!)).decisions).toEqual(['confirm'])
  })

  test.for([
    [505, 'replaced', 'another-guest'],
    [506, 'renamed', 'ok'],
  ] as const)('a retry for VM %i after it was %s ends with %s', async ([vmid, change, end]) => {
    const channel = new Channel(chat)
    await addVm(proxmox, vmid, change)
    guest(change).keys.scsi1 = `local-lvm:vm-${vmid}-disk-9,size=1G`
    const failed = await channel.type(`backup run ${change}`)
    expect(failed.state).toBe('failed')
    delete guest(change).keys.scsi1
    await (change === 'replaced' ? replaceVm(vmid, change) : proxmox.updateGuest(vm(vmid), { name: 'new-name' }))
    await chat.click('admin', failed.id, 'retry')
    const { message } = await channel.card(
      ({ job, state }) => job === `${failed.job}-r1` && ['ok', 'failed'].includes(state),
    )
    expect(message.error?.code ?? message.state).toBe(end)
  })

  test('Delete on a reminder spares a newer snapshot of the same name', async () => {
    const channel = new Channel(chat)
    await Promise.all([507, 508].map((vmid) => addVm(proxmox, vmid, `snap${vmid}`)))
    await channel.done('vm snapshot vmids:507,508 name:s1 keep:8min')
    const { id, message } = await channel.card(({ title }) => title.includes('snap507, snap508 has expired'))
    await channel.done('vm delsnapshot 507 s1')
    await channel.done('vm snapshot 507 s1')
    await channel.press({ id, ...message }, 'Delete')
    expect([guest('snap507').snapshots.length, guest('snap508').snapshots.length]).toEqual([1, 0])
  })

  test('an expiry that was removed stays removed after a rollback and a restore', async () => {
    const channel = new Channel(chat)
    await addVm(proxmox, 509, 'lasting', { config: { description: 'Notes' } })
    for (const line of ['vm keep 509 for:3d', 'backup run 509', 'vm snapshot 509 s1', 'vm keep 509'])
      await channel.done(line)
    for (const line of ['vm rollback 509 s1', 'backup restore 509 overwrite:true']) {
      await channel.done(line)
      expect(String(guest('lasting').keys.description).trim()).toBe('Notes')
    }
  })
})

describe.concurrent('restoring', () => {
  test('an overwritten container keeps its storages, its bind mount and its lxc.* lines', async () => {
    const channel = new Channel(chat)
    await addContainer(520, 'docker', { mp0: 'Storage:1,mp=/data,backup=1' })
    Object.assign(guest('docker').keys, { mp1: '/srv/share,mp=/share', lxc: tun })
    await channel.done('backup run docker')
    expect(warningsOf(await channel.type('backup restore docker overwrite:true --explain'))).toContain(
      'Only root@pam can restore mp1, lxc.*',
    )
    await channel.done('backup restore docker overwrite:true')
    expect(guest('docker').keys).toMatchObject({
      rootfs: expect.stringMatching(/^local-lvm:/),
      mp0: expect.stringMatching(/^Storage:.*mp=\/data/),
      mp1: '/srv/share,mp=/share',
      lxc: tun,
    })
  })

  test('without root, the card shows the lines that Proxmox has dropped', async () => {
    const card = await new Channel(chat).type('backup restore tunnel root:false')
    expect(card.state).toBe('warning')
    expect(warningsOf(card)).toBe(`WARN: skipping custom lxc options, restore manually as root:\n${tun}`)
  })

  test('a VM with a USB device is restored by root after a confirmation', async () => {
    const channel = new Channel(chat)
    expect((await channel.type('backup restore sensors root:false')).error?.code).toBe('restore-needs-root')
    expect((await channel.done('backup restore sensors')).decisions).toEqual(['confirm'])
    expect(guest('sensors-restored').keys.usb0).toBe('host=10c4:ea60')
  })

  test('a copy is started only without its bind mount', async () => {
    const channel = new Channel(chat)
    expect((await channel.type('backup verify gallery')).title).toContain('restored, not started')
    expect((await channel.type('backup verify gallery root:false')).title).toContain('started, boot not verified')
    expect(guest('gallery-verify')).toBeUndefined()
  })

  test.for([
    [521, 'Restore a copy', 120],
    [522, 'Wait for its guest agent', 1],
  ] as const)('a cancelled verify of VM %i removes its copy: %s', async ([vmid, step, sizeGiB]) => {
    const channel = new Channel(chat)
    await addVm(proxmox, vmid, `slow${vmid}`, { config: { agent: 1, acpi: 0 } })
    const { keys } = guest(`slow${vmid}`)
    keys.scsi0 = String(keys.scsi0).replace('size=1G', `size=${sizeGiB}G`)
    await channel.done(`backup run ${vmid}`)
    const end = channel.type(`backup verify ${vmid}`)
    const restore = await until(
      async () => tasksOf(installation, 'qmrestore').find(({ lines }) => lines[0]?.includes(`vm/${vmid}/`)),
      'the restore',
      60_000,
    )
    await chat.click('admin', (await channel.card(({ progress }) => progress?.label === step)).id, 'cancel')
    expect(fieldOf(await end, 'Left on the cluster')).toMatch(/^nothing/i)
    expect(
      tasksOf(installation, 'qmdestroy').some(
        ({ id, starttime, exitstatus }) => id === restore.id && starttime >= restore.starttime && exitstatus === 'OK',
      ),
    ).toBe(true)
  })

  test('a warning of one task among many is shown with its guest', async () => {
    await Promise.all([530, 531].map((vmid) => addVm(proxmox, vmid, `many${vmid}`)))
    afterCall.push(({ method, path }) => {
      if (method !== 'POST' || !path.endsWith('/531/snapshot')) return
      const task = tasksOf(installation, 'qmsnapshot').find(({ id }) => id === '531')!
      task.warnings = 1
      task.lines.push('WARN: guest-fsfreeze-freeze problems', ...Array(40).fill('progress'))
    })
    const card = await new Channel(chat).type('vm snapshot vmids:530,531 name:s1')
    expect(card.state).toBe('warning')
    expect(JSON.stringify(card)).toMatch(/many531[^\]}]*WARN: guest-fsfreeze-freeze problems/)
  })
})
