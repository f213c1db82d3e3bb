/**
 * What a token sees of each list that Proxmox filters and Quorum reads. Each row names the file of Proxmox with the
 * filter. The other lists, such as those of HA, corosync and backup jobs, are whole or refused; contract.long.test.ts
 * covers that.
 */
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { addGuest } from '../../../src/simulator/odd/add-guest.ts'
import { addBackup, addBareVm, configOf, nasOf } from '../../features/health/healthy-cluster.ts'
import { StillLab } from '../still-lab.ts'

/** A path and the privileges on it, such as `/vms/100 VM.Audit`. Several are joined by ` + `. */
type Grant = string

/** Each grant shows the entry. Without the first privilege of each, all other privileges together do not. */
type Row = [path: string, entry: string, ...grants: Grant[]]

const anyOf = (path: string, ...privileges: string[]): Grant[] => privileges.map((name) => `${path} ${name}`)
const contentOf = (storage: string): string => `/nodes/pve1/storage/${storage}/content`

const onNas = anyOf('/storage/NASAccess', 'Datastore.Audit', 'Datastore.AllocateSpace')
const managing = (storage: string): Grant => `/storage/${storage} Datastore.Allocate Datastore.Audit`
const mappingTypes = ['usb', 'pci', 'dir'] as const

const rowsBySource: Record<string, Row[]> = {
  'pve-storage, Storage.pm': [
    [contentOf('NASAccess'), 'iso/debian-12', ...onNas],
    [contentOf('NASAccess'), 'vztmpl/ubuntu', ...onNas],
    [contentOf('NASAccess'), 'import/app.ova', ...onNas],
    [contentOf('NASAccess'), 'snippets/user.yaml', managing('NASAccess')],
    [
      contentOf('NASAccess'),
      'vzdump-qemu-100',
      managing('NASAccess'),
      '/vms/100 VM.Backup + /storage/NASAccess Datastore.AllocateSpace',
    ],
    [
      contentOf('Storage'),
      'vm-100-disk',
      managing('Storage'),
      '/vms/100 VM.Config.Disk + /storage/Storage Datastore.Audit',
    ],
    [
      contentOf('Storage'),
      'vm-200-disk',
      managing('Storage'),
      '/vms/200 VM.Config.Disk + /storage/Storage Datastore.Audit',
    ],
    [contentOf('array'), 'array:0.0.1', managing('array')],
  ],
  'pve-storage, API2/Storage': [
    ['/storage', 'NASAccess', ...onNas],
    ['/nodes/pve1/storage', 'NASAccess', ...onNas],
  ],
  'pve-manager, API2/Cluster.pm': [
    ['/cluster/resources', 'qemu/100', '/vms/100 VM.Audit'],
    ['/cluster/resources', 'storage/pve1/NASAccess', '/storage/NASAccess Datastore.Audit'],
    ['/cluster/resources?type=vm', '"pool":"web"', '/pool/web Pool.Audit + /vms/101 VM.Audit'],
    ['/cluster/resources?type=node', 'maxmem', '/nodes/pve1 Sys.Audit'],
    ['/cluster/tasks', 'qmstart', '/ Sys.Audit'],
    ['/cluster/options', 'shutdown_policy', '/ Sys.Audit'],
  ],
  'pve-manager, API2/Tasks.pm': [['/nodes/pve1/tasks', 'qmstart', '/nodes/pve1 Sys.Audit']],
  'pve-manager, API2/Replication*.pm': [
    ['/cluster/replication', '100-0', '/vms/100 VM.Audit'],
    ['/nodes/pve1/replication', '100-0', '/vms/100 VM.Audit'],
  ],
  'pve-manager, API2/Network.pm': [
    ['/nodes/pve1/network', 'vmbr0', ...anyOf('/sdn/zones/localnetwork/vmbr0', 'SDN.Audit', 'SDN.Use')],
    [
      '/nodes/pve1/network?type=any_bridge',
      'vmbr0',
      ...anyOf('/sdn/zones/localnetwork/vmbr0/20', 'SDN.Audit', 'SDN.Use'),
    ],
  ],
  'pve-manager, API2/Cluster/Mapping': mappingTypes.map((type) => [
    `/cluster/mapping/${type}`,
    'lent',
    ...anyOf(`/mapping/${type}/lent`, 'Mapping.Audit', 'Mapping.Use', 'Mapping.Modify'),
  ]),
  'qemu-server, API2/Qemu.pm': [['/nodes/pve1/qemu', 'app100', '/vms/100 VM.Audit']],
  'pve-container, API2/LXC.pm': [['/nodes/pve1/lxc', 'dns200', '/vms/200 VM.Audit']],
  'pve-access-control, API2': [
    ['/access/acl', 'ana@pve', '/access Sys.Audit', ...anyOf('/vms/100', 'Permissions.Modify', 'VM.Allocate')],
    ['/access/users', 'ana@pve', ...anyOf('/access/groups/staff', 'Sys.Audit', 'User.Modify')],
    ['/access/groups', 'staff', ...anyOf('/access/groups/staff', 'Sys.Audit', 'User.Modify', 'Group.Allocate')],
  ],
}

let lab: StillLab

beforeAll(async () => {
  lab = await StillLab.start()
  const { cluster } = lab
  const config = configOf(cluster)

  for (const vmid of [100, 101]) addBareVm(cluster, vmid)
  addGuest(cluster, {
    vmid: 200,
    name: 'dns200',
    node: 'pve1',
    state: 'stopped',
    keys: { rootfs: 'Storage:vm-200-disk-0' },
  })
  addBackup(cluster, 100)
  config.storages.get('NASAccess')!.content.push('import', 'snippets')
  nasOf(cluster).volumes.push(
    { name: 'import/app.ova', content: 'import', format: 'ova', size: 1, ctime: 1 },
    { name: 'snippets/user.yaml', content: 'snippets', format: 'snippet', size: 1, ctime: 1 },
  )
  const options = { portal: '172.16.1.30', target: 'iqn.2001-05.com.example:array.lun0' }
  config.storages.set('array', { storage: 'array', type: 'iscsi', content: [], shared: true, disable: false, options })

  config.replication = new Map([['100-0', { guest: 100, target: 'pve2' }]])
  config.mappings = mappingTypes.map((type) => ({ type, id: 'lent', map: ['node=pve1'] }))
  config.options.ha = 'shutdown_policy=migrate'
  config.access.pools.set('web', { poolid: 'web', vmids: new Set([101]), storages: new Set() })

  await lab.call('POST', '/access/groups', { groupid: 'staff' })
  await lab.call('POST', '/access/users', { userid: 'ana@pve', groups: 'staff' })
  await lab.call('PUT', '/access/acl', { path: '/vms/100', users: 'ana@pve', roles: 'PVEVMUser' })
  await lab.run('POST', '/nodes/pve1/qemu/100/status/start')
  await lab.pass(20)
})

afterAll(() => lab.close())

async function readWith(grant: Grant, url: string): Promise<{ status: number; text: string }> {
  const { access } = configOf(lab.cluster)
  const ugid = lab.sim.readToken.id
  access.acl = access.acl.filter((entry) => entry.ugid !== ugid)
  for (const [index, part] of grant.split(' + ').entries()) {
    const [path = '', ...privileges] = part.split(' ')
    access.roles.set(`Role${index}`, new Set(privileges))
    access.acl.push({ path, type: 'token', ugid, roleid: `Role${index}`, propagate: true })
  }

  const [path = '', query] = url.split('?')
  const params = Object.fromEntries(new URLSearchParams(query))
  return lab.player.call('pve1', { auth: `token ${ugid}`, method: 'GET', path, params })
}

describe.each(Object.entries(rowsBySource))('%s', (_source, rows) => {
  test.for(rows)('%s shows %s only with its privilege', async ([path, entry, ...grants]) => {
    for (const grant of grants) expect((await readWith(grant, path)).text, grant).toContain(entry)

    const decisive = grants.map((grant) => grant.split(' ')[1])
    const others = [...configOf(lab.cluster).access.roles.get('Administrator')!].filter(
      (name) => !decisive.includes(name),
    )
    const { status, text } = await readWith(`/ ${others.join(' ')}`, path)
    expect(text).not.toContain(entry)

    // What an auditor sees of a storage needs the same privileges as the call itself.
    const isCallRefused = path.endsWith('/content') && decisive.includes('Datastore.Audit')
    expect(status).toBe(isCallRefused ? 403 : 200)
  })
})

test.for([
  ['/cluster/tasks', 'qmstart', '/nodes Sys.Audit'],
  [contentOf('NASAccess'), 'vzdump-qemu-100', '/ VM.Backup Datastore.Audit'],
  [contentOf('Storage'), 'vm-100-disk', '/ VM.Config.Disk Datastore.AllocateSpace'],
  [contentOf('Storage'), 'vm-100-disk', '/vms/101 VM.Config.Disk + /storage Datastore.Audit'],
  ['/access/groups', 'staff', '/ Sys.Audit + /access/groups/staff VM.Audit'],
] as const)('%s hides %s despite %s', async ([path, entry, grant]) => {
  expect(await readWith(grant, path)).toMatchObject({ status: 200, text: expect.not.stringContaining(entry) })
})
