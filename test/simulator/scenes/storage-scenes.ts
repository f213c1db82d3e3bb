/**
 * Recreates the situations of `recordings/storage` in the simulator and replays their calls. See scene.ts for how
 * scenes work. Each exported `play…` function covers one standalone node:
 *
 * - `playArrayAndNas`: an iSCSI storage array and an NFS server.
 * - `playThinPool`: LVM-thin storage and a network bond.
 * - `playDirectory`: an Active Directory realm.
 */

import { expect } from 'vitest'
import { GIB, MIB } from '../../../src/simulator/base/sizes.ts'
import { setStorageNetwork } from '../../../src/simulator/faults/storage-network.ts'
import type { Backing, Volume } from '../../../src/simulator/model/storages.ts'
import { recordedData, type Scene } from './scene.ts'

const portal = '172.16.1.30'
const server = '172.16.1.20'
const targetPrefix = 'iqn.2001-05.com.example:array'
const template = 'vztmpl/alpine-3.22-default_20260101_amd64.tar.gz'
const backupOptions = { compress: 'zstd', mode: 'snapshot', 'notes-template': '{{guestname}}', remove: 0 }

/** Creates the simulated disk space behind a storage, with a size of `total` bytes. */
export const makeBacking = (total: number, volumes: Volume[] = []): Backing => ({ total, baseUsed: 0, volumes })
const makeTemplate = (): Volume => ({ name: template, content: 'vztmpl', format: 'tgz', size: 1_067_563, ctime: 1 })
export const lunName = (lun: number): string => `0.0.${lun}.scsi-360000000000000000e0000000001000${lun}`

/** Gives pve1 the recorded hardware, and the two storages of a default installation. */
function install({ pve1 }: Scene): void {
  const rootTotal = 42_843_996_160
  Object.assign(pve1.hardware, { cpus: 1, memory: 3_584_188_416, rootTotal })
  pve1.local.set('local', makeBacking(rootTotal, [makeTemplate()]))
  pve1.local.set('local-lvm', makeBacking(60 * GIB))

  const { storages } = pve1.config
  storages.get('local')!.content = ['iso', 'vztmpl', 'backup', 'import']
  const options = { vgname: 'pve', thinpool: 'data' }
  storages.set('local-lvm', {
    storage: 'local-lvm',
    type: 'lvmthin',
    content: ['rootdir', 'images'],
    shared: false,
    disable: false,
    options,
  })
}

export async function playArrayAndNas(scene: Scene): Promise<void> {
  install(scene)
  await playArray(scene)
  await playNas(scene)
  await playGuests(scene)
  await playDeadNas(scene)

  for (const content of ['ext4', 'other-group', 'group-elsewhere']) await scene.play(`lvm.add.${content}`)
}

async function playArray(scene: Scene): Promise<void> {
  const luns = [2048, 100, 100, 50, 60].map(
    (gib, i): Volume => ({ name: lunName(i + 1), content: 'images', format: 'raw', size: gib * GIB, ctime: 1 }),
  )
  luns[1]!.holds = { vg: 'vg_two' }
  luns[3]!.holds = { filesystem: 'ext4' }
  luns[4]!.holds = { vg: 'vg_old' }
  scene.cluster.shared.set('lvm:vg_old', makeBacking(60 * GIB))
  scene.cluster.shared.set(`iscsi:${portal}:${targetPrefix}.lun0`, makeBacking(0, luns))
  scene.cluster.shared.set(`iscsi:${portal}:${targetPrefix}.files`, makeBacking(0))
  await scene.play('iscsi.scan')

  const iscsi = { type: 'iscsi', portal, content: 'none' }
  await scene.send('POST /storage', { ...iscsi, storage: 'array', target: `${targetPrefix}.lun0` })
  await scene.send('POST /storage', { ...iscsi, storage: 'array2', target: `${targetPrefix}.files` })
  await scene.play('iscsi.luns')
  await scene.play('iscsi.luns.auditor')

  const group = { type: 'lvm', vgname: 'vg_array', base: `array:${lunName(1)}` }
  await scene.send('POST /storage', { ...group, storage: 'Storage', shared: 1, content: 'images,rootdir' })
}

async function playNas(scene: Scene): Promise<void> {
  const { shared } = scene.cluster
  scene.pve1.ip = '172.16.1.101'
  for (const { path, options } of recordedData<{ path: string; options: string }[]>('nfs.scan')) {
    const squashesRoot = path.endsWith('squashed')
    shared.set(`nfs:${server}:${path}`, { ...makeBacking(64_349_863_936), allowedNetwork: options, squashesRoot })
  }
  const { volumes } = shared.get(`nfs:${server}:/volume1/NASAccess`)!
  volumes.push(makeTemplate())
  for (const name of ['iso/debian-12.iso', 'iso/Win11.iso'])
    volumes.push({ name, content: 'iso', format: 'iso', size: 2 * MIB, ctime: 1 })

  await scene.play('nfs.scan')
  await scene.play('nfs.add.root-squash')
  const forbidden = { storage: 'other', type: 'nfs', server, export: '/volume1/other' }
  await expect(scene.send('POST /storage', forbidden)).rejects.toThrow('mount.nfs: access denied by server')

  const content = 'images,rootdir,iso,vztmpl,backup'
  await scene.send('POST /storage', {
    storage: 'NASAccess',
    type: 'nfs',
    server,
    export: '/volume1/NASAccess',
    content,
  })
  await scene.play('storage.config')
}

async function playGuests(scene: Scene): Promise<void> {
  await scene.run('POST /nodes/pve1/qemu', { vmid: 100, name: 'lvm1', memory: 64, scsi0: 'Storage:0.03125' })
  await scene.playTask('lvm.template', 'POST /nodes/pve1/qemu/100/template')
  await scene.run('POST /nodes/pve1/qemu/100/clone', { newid: 103, name: 'lvm2', full: 1 })

  await scene.run('POST /nodes/pve1/qemu', { vmid: 101, name: 'nfs1', memory: 64, scsi0: 'NASAccess:2,format=qcow2' })
  await scene.run('POST /nodes/pve1/qemu/101/snapshot', { snapname: 'first' })
  await scene.playTask('nfs.backup', 'POST /nodes/pve1/vzdump', { ...backupOptions, vmid: 101, storage: 'NASAccess' })
  const archive = await scene.adoptBackup('NASAccess', 'vzdump-qemu-101-2026_12_30-01_44_34.vma.zst')
  await scene.play('nfs.content', { volatile: ['size'] })

  const copy = { vmid: 102, name: 'nfs1-restored', tags: 'restored', storage: 'Storage' }
  await scene.playTask('lvm.restore', 'POST /nodes/pve1/qemu', { ...copy, archive })
  await scene.play('lvm.content')
  // Ignore the system's volume group, which was on a User-mode Linux device in the recording.
  await scene.play('lvm.groups', { ignoreMembers: ['pve'] })
}

async function playDeadNas(scene: Scene): Promise<void> {
  await scene.run('POST /nodes/pve1/qemu/101/status/start')
  await scene.wait(20)
  setStorageNetwork(scene.cluster, scene.cluster.shared.get(`nfs:${server}:/volume1/NASAccess`)!, 'cut')

  await scene.play('nfs.down.status')
  await scene.play('nfs.down.storages')
  await scene.wait(120)
  await scene.play('nfs.down.resources')
  await scene.wait(180)
  await scene.play('nfs.down.resources-later')
}

export async function playThinPool(scene: Scene): Promise<void> {
  install(scene)
  await scene.play('thin.storages', { volatile: ['used_fraction'] })
  await playContainer(scene)
  await playBond(scene)

  await scene.run('POST /nodes/pve1/qemu', { vmid: 101, memory: 64, scsi0: 'local-lvm:2', net0: 'virtio,bridge=vmbr1' })
  await scene.run('POST /nodes/pve1/qemu/101/template')
  await scene.playTask('thin.clone', 'POST /nodes/pve1/qemu/101/clone', { newid: 102 })
  await scene.play('thin.content')
  await scene.play('thin.content.auditor')

  scene.pve1.pools = [{ kind: 'lvmthin', name: 'pve/tiny', total: 200 * MIB }]
  await scene.play('thin.pools', { volatile: ['metadata_size', 'metadata_used'] })

  for (const iface of ['vmbr1.30', 'vmbr1']) await scene.send(`DELETE /nodes/pve1/network/${iface}`)
  await scene.run('PUT /nodes/pve1/network')
  await scene.playTask('net.start-without-bridge', 'POST /nodes/pve1/qemu/102/status/start')

  scene.adoptTasks('lxc.backup.tasks')
  await scene.play('lxc.backup.tasks')
}

async function playContainer(scene: Scene): Promise<void> {
  const container = { vmid: 100, hostname: 'ct1', ostemplate: `local:${template}`, rootfs: 'local-lvm:1' }
  await scene.playTask('lxc.create', 'POST /nodes/pve1/lxc', container)
  await scene.playTask('lxc.backup', 'POST /nodes/pve1/vzdump', { ...backupOptions, vmid: 100, storage: 'local' })
  const ostemplate = await scene.adoptBackup('local', 'vzdump-lxc-100-2026_12_30-01_42_35.tar.zst')
  await scene.playTask('lxc.restore', 'POST /nodes/pve1/lxc', {
    vmid: 103,
    ostemplate,
    restore: 1,
    storage: 'local-lvm',
  })

  await scene.run('POST /nodes/pve1/lxc/100/status/start')
  // Make the container ignore the shutdown request.
  delete scene.pve1.processes.get(100)!.shutdownSeconds
  await scene.playTask('lxc.shutdown-ignored', 'POST /nodes/pve1/lxc/100/status/shutdown')
}

async function playBond(scene: Scene): Promise<void> {
  const recorded = recordedData<typeof scene.pve1.interfaces>('net.list.bond-port-down')
  scene.pve1.interfaces = structuredClone(recorded.filter(({ type, iface }) => type === 'eth' || iface === 'vmbr0'))

  const added = [
    { iface: 'bond0', type: 'bond', slaves: 'eno2 eno3', bond_mode: 'active-backup' },
    { iface: 'vmbr1', type: 'bridge', bridge_ports: 'bond0', bridge_vlan_aware: 1 },
    { iface: 'vmbr1.30', type: 'vlan', cidr: '172.16.30.101/24' },
  ]
  for (const settings of added) await scene.send('POST /nodes/pve1/network', { ...settings, autostart: 1 })
  await scene.run('PUT /nodes/pve1/network')
  // `priority` is the position in the interfaces file, which the simulator doesn't sort.
  await scene.play('net.list.bond-port-down', { volatile: ['priority'] })
}

/** Replays adding and syncing an Active Directory realm, whose users and groups are taken from a recorded sync log. */
export async function playDirectory(scene: Scene): Promise<void> {
  const log = recordedData<{ t: string }[]>('ad.sync-test-remove.task-log')
  const listNames = (pattern: RegExp): string[] => log.flatMap(({ t }) => pattern.exec(t)?.[1] ?? [])
  const reader = { bind_dn: 'cn=reader,cn=Users,dc=example,dc=test', password: 'right' }
  const directory = {
    binds: new Map([[reader.bind_dn, reader.password]]),
    users: listNames(/ user '(.+)@school'/).map((name) => ({ name, groups: [] })),
    groups: listNames(/'(.+)-school'/),
    hasOwnAuthority: true,
    requiresEncryption: true,
  }
  scene.cluster.directories.set('dc1.example.test', directory)
  for (const cause of ['certificate', 'plain', 'password', 'closed-port']) await scene.play(`ad.add.${cause}`)

  const realm = { realm: 'school', type: 'ad', server1: 'dc1.example.test', domain: 'example.test', mode: 'ldaps' }
  await scene.send('POST /access/domains', { ...realm, ...reader })
  const sync = { scope: 'both', 'enable-new': 1, 'remove-vanished': 'entry;acl' }
  await scene.run('POST /access/domains/school/sync', sync)

  directory.users = directory.users.filter(({ name }) => name !== 'maria')
  await scene.playTask('ad.sync-test-remove', 'POST /access/domains/school/sync', { ...sync, 'dry-run': 1 })
}
