/**
 * Sets up a simulated cluster to match the real one on which test/recordings/daily was recorded, as it was before the
 * first recorded call. daily.ts then replays the calls against it.
 */

import { GIB, MIB } from '../../src/simulator/base/sizes.ts'
import { launch } from '../../src/simulator/endpoints/qemu/qemu-process.ts'
import type { ClusterConfig } from '../../src/simulator/model/model.ts'
import type { Backing, Volume } from '../../src/simulator/model/storages.ts'
import { SECRET } from '../cluster/ha/recorded-site.ts'
import { dataOf, loadDaily, type Player } from './replay.ts'

export const TEMPLATE = 'local:vztmpl/debian-12-mini_12.5-1_amd64.tar.zst'

/** The disks of existing guests, by VMID, where they differ from `scsi0: Storage:VMID/vm-VMID-disk-0.raw`. */
const DISKS: Record<number, [key: string, volume: string]> = {
  102: ['sata0', 'Storage:102/vm-102-disk-0.raw'],
  103: ['scsi0', 'Storage:103/base-103-disk-0.raw'],
  112: ['scsi0', 'Storage:103/base-103-disk-0.raw/112/vm-112-disk-0.qcow2'],
  201: ['scsi0', 'local:201/vm-201-disk-0.raw'],
}

/** Creates the storages, files, guests and the user that existed before the first recording. */
export function prepareSite({ sim }: Player) {
  const { nodes, shared, clock } = sim.cluster
  const { config } = nodes[0]!
  const local = config.storages.get('local')!
  const options = { path: '/mnt/shared' }
  config.storages.set('Storage', {
    ...local,
    storage: 'Storage',
    shared: true,
    content: ['images', 'iso', 'snippets'],
    options,
  })
  const sharedDisk: Backing = { total: 252 * GIB, baseUsed: 30 * GIB, volumes: [] }
  shared.set('dir:/mnt/shared', sharedDisk)
  const localDisk = nodes[2]!.local.get('local')!
  const file = (content: Volume['content'], name: string, format: string, size: number): Volume => ({
    name: `${content}/${name}`,
    content,
    format,
    size,
    ctime: Math.floor(clock.now()),
  })
  for (const name of ['guest.iso', 'guest2.iso']) sharedDisk.volumes.push(file('iso', name, 'iso', 19_607_552))
  sharedDisk.volumes.push(file('iso', 'tiny.iso', 'iso', 3_000_320))
  localDisk.volumes.push(file('iso', 'localguest.iso', 'iso', 19_607_552))
  localDisk.volumes.push(file('vztmpl', TEMPLATE.slice(13), 'tzst', 1_078_625))
  addRecorder(config.access)
  // Take the guests from a recorded guest list, and add VMs 200 and 201.
  const recorded = loadDaily('fresh').find(({ name }) => name === 'fresh.qemu-same-node-t00')!
  const rows = dataOf(recorded) as {
    vmid: number
    node: string
    name: string
    maxcpu: number
    maxmem: number
    maxdisk: number
  }[]
  const extraGuests = [200, 201].map((vmid) => ({
    vmid,
    node: 'pve3',
    name: `fresh${vmid}`,
    maxcpu: 1,
    maxmem: 64 * MIB,
    maxdisk: GIB,
  }))
  const finished = rows.filter(({ maxdisk }) => maxdisk !== undefined)
  for (const { vmid, node, name, maxcpu, maxmem, maxdisk } of [...finished, ...extraGuests]) {
    const [key, volume] = DISKS[vmid] ?? ['scsi0', `Storage:${vmid}/vm-${vmid}-disk-0.raw`]
    const keys = { name, memory: String(maxmem / MIB), cores: maxcpu, [key]: `${volume},size=${maxdisk / GIB}G` }
    const template = vmid === 103
    config.guests.set(vmid, { vmid, type: 'qemu', node, keys, template, pending: {}, snapshots: [] })
    const [, path = ''] = volume.split(':')
    const backing = volume.startsWith('local') ? localDisk : sharedDisk
    const format = path.endsWith('qcow2') ? 'qcow2' : 'raw'
    backing.volumes.push({ name: path, content: 'images', format, size: maxdisk, vmid, ctime: Math.floor(clock.now()) })
  }
  config.guests.get(200)!.keys.tags = 'one;two'
  config.ha.resources.set('vm:100', { sid: 'vm:100', type: 'vm', keys: { state: 'started' } })
  launch({ sim: sim.cluster, node: nodes[0]! }, config.guests.get(100)!)
}

/** Adds the token `recorder@pve!rec`, which made most of the recorded calls. */
function addRecorder({ users, acl }: ClusterConfig['access']) {
  const token = { tokenid: 'rec', secret: SECRET, privsep: false, expire: 0 }
  const userid = 'recorder@pve'
  users.set(userid, { userid, enable: true, expire: 0, groups: [], tokens: new Map([['rec', token]]) })
  acl.push({ path: '/', type: 'user', ugid: userid, roleid: 'Administrator', propagate: true })
}
