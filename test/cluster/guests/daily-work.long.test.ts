import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { openSignalStore } from '../../../src/features/watch/signals/signal-store.ts'
import { createProxmoxWriter } from '../../../src/proxmox/client.ts'
import type { InterceptedCall } from '../../../src/simulator/model/intercept.ts'
import { visibleText } from '../../card-text.ts'
import { addVm, type VmOptions } from '../../commands/fixtures/example-cluster.ts'
import { warmUpCharts } from '../../features/charts/warm-up.ts'
import { TestInstallation, until } from '../../fixtures/test-installation.ts'
import type { Chat } from '../../fixtures/web-chat.ts'
import { inWholeRun, isWholeRun } from '../../sample.ts'
import { Channel, fieldOf, guestsOf, sshKey, tasksOf } from './installation.ts'

let installation: TestInstallation
let chat: Chat
let proxmox: ReturnType<typeof createProxmoxWriter>
let lastVmid = 500
/** Each is called before the cluster carries out a change. */
const beforeChange: ((call: InterceptedCall) => unknown)[] = []

beforeAll(async () => {
  installation = await TestInstallation.start({ speed: 50 })
  const { endpoints, token, readToken, ca, root, cluster } = installation.sim
  proxmox = createProxmoxWriter({ cluster: 'main', endpoints, auth: { token }, tls: { ca } })
  cluster.intercept = async (call, carryOut) => {
    if (call.method !== 'GET') for (const listener of beforeChange) await listener(call)
    return carryOut()
  }
  const settings = {
    clusters: [
      {
        name: 'main',
        endpoints,
        tokens: { read: readToken, act: token },
        tls: { ca: `${installation.folder}/ca.pem` },
        root,
      },
    ],
    roles: [
      { role: 'admin', who: ['web:admin'] },
      { role: 'operator', who: ['web:operator'] },
      { role: 'operator', who: ['web:student'], pools: ['class'] },
      { role: 'viewer', who: ['web:viewer'] },
    ],
  }
  await installation.localWorker('daily', settings, { root: true, tempo: 4, labTime: () => cluster.clock.now() * 1000 })
  chat = await installation.bot('daily', settings)
})

afterAll(async () => {
  await proxmox.close()
  await installation.close()
})

const guest = (name: string) => guestsOf(installation).find((one) => one.name === name)!
const nas = () => installation.sim.cluster.shared.get('nfs:172.16.1.20:/volume1/NASAccess')!

/** Creates the VMs of a test and returns its channel. */
async function withVms(names: string, options: VmOptions = {}): Promise<Channel> {
  await Promise.all(names.split(' ').map((name) => addVm(proxmox, ++lastVmid, name, options)))
  await installation.sim.cluster.clock.sleep(11)
  return new Channel(chat)
}

describe.concurrent('settings', () => {
  test('each change says whether it is in effect, and other options of the same key stay', async () => {
    const channel = await withVms('tuned', {
      running: true,
      config: { cpu: 'kvm64,flags=+aes', agent: '0,fstrim_cloned_disks=1' },
    })
    const line = 'vm set tuned cores:2 tags:Web,lab onboot:true cpu:host agent:true balloon:32M'
    const card = await channel.done(line)
    expect(fieldOf(card, 'Tags')).toBe('- → lab, web (in effect now)')
    expect(fieldOf(card, 'CPU type')).toBe('kvm64 → host (after a reboot)')
    expect(guest('tuned').pending).toEqual({ cores: 2, cpu: 'host,flags=+aes', agent: '1,fstrim_cloned_disks=1' })
    expect((await channel.done(line)).title).toContain('gets these settings with its next reboot')
    await channel.done('vm set tuned name:tuned2 tags:none')
    expect(guest('tuned2').keys.tags).toBeUndefined()
  })

  test('a change that somebody makes at the same moment is shown and not overwritten', async () => {
    const channel = await withVms('raced')
    const { vmid, config } = guest('raced')
    beforeChange.push(({ path }) => path.endsWith(`/${vmid}/config`) && Object.assign(config.keys, { memory: '256' }))
    const { error } = await channel.type('vm set raced memory:128M')
    expect(error).toMatchObject({ code: 'guest-changed', raw: expect.stringContaining('checksum mismatch') })
    expect(guest('raced').keys.memory).toBe('256')
  })

  /** Types a line whose job fails, because somebody else changes the VM just before it. */
  async function failOnce(line: string, name: string) {
    const channel = await withVms(name, { running: true })
    const { vmid, config } = guest(name)
    beforeChange.push(({ path }) => path.includes(`/${vmid}/`) && Object.assign(config.keys, { cores: 2 }))
    return { channel, failed: await channel.type(line) }
  }

  test('Retry does not add twice', async () => {
    const line = 'vm disk resize retried1 +1G'
    const { channel, failed } = await failOnce(line, 'retried1')
    expect((await channel.press(failed, 'Retry')).error).toMatchObject({ code: 'decide-again', hint: line })
  })

  test('Retry asks for the confirmation again, and then runs the command', async () => {
    const { channel, failed } = await failOnce('vm nic set retried2 vlan:5', 'retried2')
    const untilCardIs = (state: string) =>
      chat.card((card, { id }) => id === failed.id && card.state === state, `the ${state} card`, channel.name)

    await chat.click('admin', failed.id, 'retry')
    await untilCardIs('waiting')
    expect(guest('retried2').keys.net0).not.toContain('tag=5')

    await chat.click('admin', failed.id, 'confirm')
    await untilCardIs('ok')
    expect(guest('retried2').config.keys.net0).toContain('tag=5')
  })

  test('disks and network cards of a running VM', async () => {
    const channel = await withVms('parts', { running: true })
    const { net0 } = guest('parts').keys
    expect(fieldOf(await channel.done('vm disk add parts 2G'), 'scsi1')).toBe('- → local-lvm, 2 GiB (in effect now)')
    expect((await channel.type('vm disk resize parts +1G')).error?.says).toBe('Name one of its disks: scsi0, scsi1.')
    await channel.done('vm disk resize parts scsi1 +1G')
    expect(guest('parts').keys.scsi1).toContain('size=3G')
    expect((await channel.done('vm disk detach parts scsi1')).decisions).toEqual(['confirm'])
    expect(guest('parts').keys.unused0).toContain('disk-1')
    await channel.done('vm nic set parts vlan:20 connected:false')
    expect(guest('parts').keys.net0).toBe(`${net0},link_down=1,tag=20`)
    await channel.done('vm nic set parts vlan:0 connected:true')
    expect(guest('parts').keys.net0).toBe(net0)
    await channel.done('vm nic add parts')
    await channel.done('vm nic remove parts net0')
    expect(Object.keys(guest('parts').keys).filter((key) => key.startsWith('net'))).toEqual(['net1'])
  })

  test('a container is changed, rolled back, backed up, migrated, cloned and made a template', async () => {
    const channel = new Channel(chat)
    const created = await channel.done(
      `ct create box node:pve1 disk:local-lvm:1G ip:10.0.0.8/24 key:"${sshKey} ana@laptop"`,
    )
    expect(fieldOf(created, 'Log in')).toBe('`ssh root@10.0.0.8`')
    await channel.done('ct snapshot box first')
    expect(fieldOf(await channel.done('ct set box memory:1G'), 'Memory')).toBe('512 MiB → 1 GiB (in effect now)')
    expect(fieldOf(await channel.done('ct rollback box'), 'Settings that are reverted')).toBe('memory')
    await channel.done('ct delsnapshot box first')
    await channel.done('ct disk add box 1G path:/srv')
    await channel.done('ct nic set box ip:dhcp')
    await channel.done('backup run box')
    expect((await channel.type('backup verify box')).title).toContain('started, boot not verified')
    expect((await channel.done('ct migrate box pve2')).decisions).toEqual(['confirm'])
    await channel.press(await channel.type('ct clone box box2'), 'Shut down')
    await channel.done('ct disk move box mp0 Storage')
    await channel.done('ct clone box box2')
    await channel.done('ct template box2')
    expect(guest('box2')).toMatchObject({
      type: 'lxc',
      node: 'pve2',
      template: true,
      keys: { mp0: expect.stringMatching(/^Storage:.*backup=1/) },
    })
  })

  test('the Windows 11 of the thesis is one preset', async () => {
    await new Channel(chat).done('vm create win preset:thesis-windows-11')
    expect(guest('win').keys).toMatchObject({
      cores: 2,
      memory: '12288',
      ostype: 'win11',
      bios: 'ovmf',
      scsi0: expect.stringMatching(/^Storage:.*size=1T/),
      ide2: expect.stringContaining('NASAccess:iso/Win11.iso'),
    })
  })

  test('a pending change takes effect at the start after a crash', async () => {
    const channel = await withVms('crashed', { running: true })
    await channel.done('vm set crashed cores:3')
    installation.sim.cluster.nodes[0]!.processes.delete(guest('crashed').vmid)
    await channel.done('vm start crashed')
    expect(guest('crashed').keys.cores).toBe(3)
  })

  test('vm show has addresses, backup, picture, console and buttons, which give no rights', {
    concurrent: false,
  }, async () => {
    const channel = await withVms('shown', { running: true, config: { agent: 1 } })
    await channel.done('backup run shown')
    await channel.done('vm set shown cores:3')
    await warmUpCharts(await proxmox.guestUsage({ node: 'pve1', kind: 'qemu', vmid: guest('shown').vmid }, 'day'))
    const signals = openSignalStore(installation.openKeyspace('daily'))
    const readAgent = async () => (await signals.read('main'))?.guests[`vm:${guest('shown').vmid}`]?.agent
    await until(async () => (await readAgent())?.answeredAtMs, 'an answer of the guest agent')

    const card = await channel.type('vm show shown')
    expect(JSON.stringify(card.fields)).not.toContain('unknown')
    expect(card.image?.url).toMatch(/^data:image\/png;base64,iVBOR/)
    expect(fieldOf(card, 'IP address')).toMatch(/^172\.16\.1\.\d+$/)
    expect(fieldOf(card, 'Last backup')).toContain('NASAccess')
    expect([fieldOf(card, 'CPU usage'), fieldOf(card, 'After a reboot')]).toEqual([
      expect.stringMatching(/ of 1 core$/),
      'cores: 3',
    ])
    expect(card.fields?.find(({ url }) => url)?.url).toContain(`/#v1:0:=qemu%2F${guest('shown').vmid}`)
    expect((await channel.press(card, 'Shut down', 'viewer')).error?.code).toBe('not-allowed')
    expect((await channel.press(card, 'Snapshot')).form?.fields.filter(({ required }) => required)).toMatchObject([
      { value: String(guest('shown').vmid) },
      { name: 'name' },
    ])
  })

  test('a form suggests from the cluster and keeps what was typed', async () => {
    const { form } = await new Channel(chat).type('ct create template:ubuntu memory:1G')
    const template = form?.fields.find(({ name }) => name === 'template')
    expect(template?.value).toBe('ubuntu')
    expect(template?.options?.map(({ value }) => value)).toEqual(
      expect.arrayContaining(['ubuntu', 'debian-13-standard']),
    )
  })
})

describe.concurrent('backups and migrations', () => {
  test('verify boots a copy without network and deletes it', async () => {
    const channel = await withVms('checked', { config: { agent: 1, protection: 1 } })
    let netAtStart: unknown
    beforeChange.push(({ path }) => {
      const copy = guest('checked-verify')
      if (path.endsWith(`/${copy?.vmid}/status/start`)) netAtStart = copy.keys.net0
    })
    const card = await channel.press(await channel.done('backup run checked'), 'Verify')
    expect(card).toMatchObject({ state: 'ok', title: expect.stringContaining('(checked): restored and booted') })
    expect(netAtStart).toContain('link_down=1')
    expect(guest('checked-verify')).toBeUndefined()
  })

  test.for([
    ['agentless', {}, 'started, boot not verified'],
    ...inWholeRun(['hanging', { agent: '1', acpi: 0 }, 'started, boot not verified']),
    ['dongle', { usb0: 'host=1-2' }, 'restored, not started'],
  ] as const)('verify does not claim a boot that it has not seen: %s', async ([name, keys, result]) => {
    const channel = await withVms(name)
    Object.assign(guest(name).keys, keys)
    await channel.done(`backup run ${name}`)
    expect(await channel.type(`backup verify ${name} timeout:5`)).toMatchObject({
      state: 'warning',
      title: expect.stringContaining(result),
    })
    expect(guest(`${name}-verify`)).toBeUndefined()
  })

  test('a running VM is not overwritten, and a stopped one only with an approval', async () => {
    const channel = await withVms('over', { running: true })
    await channel.done('backup run over')
    await channel.done('vm set over tags:newer')
    const refused = await channel.type('backup restore over overwrite:true')
    expect(refused.error?.code).toBe('must-be-stopped')
    await channel.press(refused, 'Shut down')
    expect((await channel.done('backup restore over overwrite:true')).decisions).toEqual(['confirm', 'approve'])
    expect(guest('over').keys.tags).toBeUndefined()
  })

  test('a corrupt archive: the card names the empty VM that is left, and its line removes it', async () => {
    const channel = await withVms('rotten')
    await channel.done('backup run rotten')
    nas().volumes.find(({ vmid }) => vmid === guest('rotten').vmid)!.isCorrupt = true
    const card = await channel.type('backup restore rotten vmid:900')
    expect(card.error).toMatchObject({ code: 'backup-corrupt', raw: expect.stringContaining('wrong vma extent') })
    expect(fieldOf(card, 'Left on the cluster')).toContain('`vm delete 900`')
    await channel.done('vm delete 900')
  })

  test('the backup of a deleted VM does not count for the next one with its VMID', async () => {
    const channel = await withVms('former')
    const { vmid } = guest('former')
    await channel.done('backup run former')
    await channel.done('vm delete former')
    await addVm(proxmox, vmid, 'successor')
    expect((await channel.type(`backup verify ${vmid}`)).error?.code).toBe('backup-of-earlier-guest')
  })

  test('a deleted VM is restored from a Proxmox Backup Server', async () => {
    const { shared, nodes } = installation.sim.cluster
    shared.set('pbs:172.16.1.40:store1', { total: 2 ** 40, baseUsed: 0, volumes: [] })
    const options = { server: '172.16.1.40', datastore: 'store1' }
    nodes[0]!.config.storages.set('pbs', {
      storage: 'pbs',
      type: 'pbs',
      content: ['backup'],
      shared: true,
      disable: false,
      nodes: ['pve3'],
      options,
    })
    const channel = await withVms('lost', { node: 'pve3' })
    const { vmid } = guest('lost')
    const id = fieldOf(await channel.done('backup run lost'), 'Backup')
    await channel.done('vm delete lost')
    expect((await channel.type(`backup list ${vmid}`)).table?.rows).toEqual([
      expect.arrayContaining(['lost', 'pbs', id]),
    ])
    await channel.done(`backup restore ${vmid} ${id} name:found vmid:${vmid}`)
    expect(guest('found').vmid).toBe(vmid)
  })

  test('a backup job is scheduled, listed and removed', async () => {
    const channel = new Channel(chat)
    const { backupJobs } = installation.sim.cluster.nodes[0]!.config
    expect((await channel.done('backup schedule all sat 22:00 keep:4')).decisions).toEqual(['confirm', 'approve'])
    expect(backupJobs.get('quorum-1')).toMatchObject({ all: 1, schedule: 'sat 22:00', 'prune-backups': 'keep-last=4' })
    expect((await channel.type('backup schedule')).table?.rows[0]?.slice(0, 3)).toEqual([
      'quorum-1',
      'all',
      'sat 22:00',
    ])
    await channel.done('backup unschedule quorum-1')
    expect(backupJobs.size).toBe(0)
  })

  test('a running VM with the CPU type host goes only to a node with the same features', async () => {
    const channel = await withVms('native', { running: true, config: { cpu: 'host', scsi0: 'Storage:1' } })
    installation.sim.cluster.nodes[1]!.hardware.cpuFlags = 'fpu vmx'
    expect((await channel.type('vm migrate native pve2')).error?.code).toBe('migrate-cpu')
    expect((await channel.done('vm migrate native')).title).toContain('migrated to pve3')
  })

  test('a migration says all that prevents it, and the buttons solve one after the other', async () => {
    const channel = await withVms('stuck', { config: { ide2: 'local:iso/alpine-virt-3.22.iso,media=cdrom' } })
    guest('stuck').keys.usb0 = 'host=1-2'
    const first = await channel.type('vm migrate stuck pve2')
    expect(first.error?.says).toBe(
      'The disc in ide2 is on local, which pve2 cannot read.\nusb0 is a device of its node.',
    )
    await channel.press(first, 'Eject')
    await channel.press(await channel.type('vm migrate stuck pve2'), 'Remove the device')
    await channel.done('vm migrate stuck pve2 storage:Storage')
    expect(guest('stuck')).toMatchObject({ node: 'pve2', keys: { scsi0: expect.stringMatching(/^Storage:/) } })
  })
})

describe.concurrent('many guests, and expiry dates', () => {
  test('one card lists the failures, and no more than `parallel` run at a time', async () => {
    const channel = await withVms('many1 many2 many3 many4', { config: { tags: 'many' } })
    guest('many2').config.lock = 'backup'
    const card = await channel.type('vm start tag:many parallel:1')
    expect(card).toMatchObject({ state: 'warning', title: 'Start 4 guests (tag:many): 3 of 4 done' })
    expect(card.table?.rows).toEqual([
      [
        expect.stringContaining('many2'),
        expect.stringContaining('VM is locked (backup)'),
        expect.stringContaining('vm unlock'),
      ],
    ])
    expect(await channel.cards()).toHaveLength(1)
    const [third, fourth] = ['many3', 'many4'].map(
      (name) => tasksOf(installation, 'qmstart').find(({ id }) => id === String(guest(name).vmid))!,
    )
    expect(fourth!.starttime).toBeGreaterThanOrEqual(third!.endtime!)
    await channel.done('vm unlock many2')
    expect(fieldOf(await channel.done('vm start tag:many'), 'Nothing to do for')).toBe('many1, many3, many4')
  })

  test('after a cancel no further guest is touched, and the card says which were', async () => {
    const channel = await withVms('few1 few2 few3', { config: { tags: 'few' } })
    beforeChange.push(async ({ path }) => {
      if (!path.endsWith(`/${guest('few2').vmid}/snapshot`)) return
      const { message } = await channel.card(({ job }) => job !== undefined)
      await chat.say('admin', `job cancel ${message.job}`, 'cancelling')
      await chat.card(({ state }) => state !== 'running', 'the cancel', 'cancelling')
    })
    const card = await channel.type('vm snapshot tag:few name:s1 parallel:1')
    expect(fieldOf(card, 'Left on the cluster')).toMatch(
      /^Done: few1, few2\nNot begun: few3\nSteps done: Take the snapshot \(/,
    )
    expect(guest('few3').snapshots).toEqual([])
  })

  test('a role that is limited to a pool reaches no other guest by a tag', async () => {
    await withVms('inside outside', { config: { tags: 'course' } })
    installation.sim.cluster.nodes[0]!.config.access.pools.set('class', {
      poolid: 'class',
      vmids: new Set([guest('inside').vmid]),
      storages: new Set(),
    })
    const channel = new Channel(chat, 'student')
    expect((await channel.type('vm start tag:course')).error?.code).toBe('which-pool')
    expect((await channel.type('vm start outside pool:class')).state).toBe('refused')
    await channel.done('vm start tag:course pool:class')
    expect([guest('inside').process?.qmpstatus, guest('outside').process]).toEqual(['running', undefined])
  })

  test('expired snapshots are asked about on one card, and deleted only by its button', async () => {
    const channel = await withVms('old1 old2', { running: true, config: { tags: 'old' } })
    await channel.done('vm snapshot tag:old name:s1 keep:8min memory:true')
    const { id, message } = await channel.card(
      ({ title }) => title === 'Snapshot s1 of old1, old2 has expired: keep or delete?',
    )
    expect(guest('old1').snapshots).toMatchObject([{ vmstate: true }])
    guest('old1').keys.tags = 'renamed'
    await channel.press({ id, ...message }, 'Keep without expiry')
    expect(guest('old1').snapshots).toMatchObject([{ description: '' }])
    expect((await channel.press({ id, ...message }, 'Delete')).decisions).toEqual(['confirm'])
    expect([...guest('old1').snapshots, ...guest('old2').snapshots]).toEqual([])
  })

  test('a temporary VM is announced and then shut down, unless it was kept; deleting it needs an approval', async () => {
    const channel = await withVms('kept', { running: true })
    expect((await channel.done('vm keep kept for:8min')).decisions).toEqual(['confirm'])
    expect((await channel.done('vm keep kept for:7d')).decisions).toEqual([])
    await channel.press(await channel.done('vm create brief disk:1G memory:64M for:8min'), 'Start')
    await channel.card(({ title }) => /^Expires soon: .*brief/.test(title))
    expect(guest('brief').process).toBeDefined()
    await channel.card(({ title }) => title.endsWith('(brief) shut down'))
    expect([guest('brief').process, guest('kept').process?.qmpstatus]).toEqual([undefined, 'running'])
    const { id, message } = await channel.card(({ title }) => title.endsWith('(brief) has expired'))
    expect((await channel.press({ id, ...message }, 'Delete')).decisions).toEqual(['confirm', 'approve'])
  })
})

describe('bad input', () => {
  test.for([
    ['vm create añejo', 'bad-argument'],
    ['ct create 🚀', 'bad-argument'],
    ['vm snapshot 9000 versión', 'bad-argument'],
    ['vm create x disk:0', 'bad-argument'],
    ['vm create x disk:100P', 'too-little-space'],
    ['vm nic add 9000 vmbr0,firewall=0', 'bad-argument'],
    [`vm create x image:debian-13 key:"${sshKey.slice(0, -8)}"`, 'bad-key'],
    ['ct create x key:"-----BEGIN OPENSSH PRIVATE KEY----- b3BlbnNzaC1rZXk"', 'private-key'],
    ['vm start tag:nobody', 'nothing-selected'],
  ])('%s', async ([line, code]) => {
    const card = await new Channel(chat).type(line!)
    expect(card).toMatchObject({ state: 'refused', error: { code } })
    expect(JSON.stringify(card)).not.toContain('b3BlbnNzaC1rZXk')
  })

  test('people who create at once without a VMID get one guest each', async () => {
    const lines = Array.from({ length: isWholeRun ? 20 : 4 }, (_, i) =>
      i % 2 ? `vm create same${i} disk:1G` : `ct create same${i} alpine disk:1G start:false`,
    )
    await Promise.all(lines.map((line) => new Channel(chat).done(line)))
    expect(guestsOf(installation).filter(({ name }) => name.startsWith('same'))).toHaveLength(lines.length)
    expect(tasksOf(installation, 'download').filter(({ id }) => id.startsWith('alpine'))).toHaveLength(1)
  })

  test('an ISO image vanishes after the plan', async () => {
    beforeChange.push(({ params }) => {
      if (params.name === 'late') nas().volumes = nas().volumes.filter(({ name }) => name !== 'iso/ubuntu-24.04.iso')
    })
    const card = await new Channel(chat).type('vm create late iso:ubuntu-24.04.iso disk:1G')
    expect([card.error?.code, fieldOf(card, 'Left on the cluster')]).toEqual(['no-such-volume', 'nothing'])
  })

  test('during a backup the card shows percent, its log the size, and the guest is locked; then the storage fills', async () => {
    const channel = await withVms('large', { config: { scsi0: 'Storage:2000' } })
    const backup = channel.type('backup run large')
    const running = await channel.card(({ progress }) => (progress?.stepPercent ?? 0) > 0)
    installation.sim.cluster.clock.setSpeed(1)
    await chat.click('admin', running.id, 'log')
    await channel.card(({ log = [] }) => log.some((line) => /\d+% \(.* of 2\.0 TiB\)/.test(line)))
    const other = new Channel(chat)
    expect((await other.type('vm set large cores:2 --explain')).error?.says).toContain('locked (backup)')
    expect((await other.type('vm unlock large')).error?.code).toBe('lock-in-use')
    const change = other.type('vm set large cores:2')
    await other.card((card) => /Waits for.*backup run large/s.test(visibleText(card)))
    nas().baseUsed = nas().total
    installation.sim.cluster.clock.setSpeed(1000)
    // The change only had to keep out of the backup's way.
    expect((await change).state).toBe('ok')
    expect((await backup).error).toMatchObject({
      code: 'backup-write-failed',
      raw: expect.stringContaining('Broken pipe'),
    })
    expect(guest('large').lock).toBeUndefined()
  })
})
