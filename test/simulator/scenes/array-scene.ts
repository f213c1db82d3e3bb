/**
 * Recreates the situation of `recordings/storage/array.jsonl.gz` in the simulator and replays its calls: two nodes
 * share an iSCSI storage array, and then lose their connection to it. See scene.ts for how scenes work.
 */
import { expect } from 'vitest'
import { GIB, MIB } from '../../../src/simulator/base/sizes.ts'
import { setStorageNetwork } from '../../../src/simulator/faults/storage-network.ts'
import type { Backing, Volume } from '../../../src/simulator/model/storages.ts'
import type { Scene } from './scene.ts'
import { lunName, makeBacking } from './storage-scenes.ts'

const portal = '172.16.1.30'
const target = 'iqn.2001-05.com.example:array.lun0'
const lvmGroup = { type: 'lvm', shared: 1, content: 'images,rootdir' }
/** Comparison rules that allow a storage's usage to differ. */
const usageMayDiffer = { volatile: ['used_fraction'] }

const makeLun = (lun: number, size: number): Volume => ({
  name: lunName(lun),
  content: 'images',
  format: 'raw',
  size,
  ctime: 1,
})

export async function playLostArray(scene: Scene): Promise<void> {
  const { cluster, pve1 } = scene
  const { storages } = pve1.config
  const array = await addStorages(scene)
  await scene.run('POST /nodes/pve1/qemu', { vmid: 100, memory: 64, scsi0: 'Storage:1' })
  await scene.run('POST /nodes/pve1/qemu', {
    vmid: 101,
    scsi0: 'Storage:1',
    scsi1: 'Storage:0.015625',
    scsi2: 'Storage:0.015625',
  })
  await scene.run('POST /nodes/pve1/qemu/100/status/start')
  await scene.play('array.luns.in-use')

  setStorageNetwork(cluster, array, 'cut')
  await scene.play('array.down.storages', usageMayDiffer)
  await scene.play('array.down.probe')
  setStorageNetwork(cluster, array, 'up')

  array.volumes.push(makeLun(2, 64 * MIB), makeLun(3, 64 * MIB))
  await scene.send('POST /storage', { ...lvmGroup, storage: 'grp', vgname: 'vg_c_this', base: `array:${lunName(3)}` })
  await scene.play('array.luns.one-of-three-in-use')
  // In the recording, the system disk was /dev/sdb, between the LUNs' device names. An extra LUN takes that name here.
  array.volumes.splice(1, 0, makeLun(4, MIB))
  await scene.play('array.groups', { ignoreMembers: ['pve'] })

  for (const storage of ['Storage', 'grp']) delete storages.get(storage)!.options.base
  const options = { vgname: 'pve', thinpool: 'data' }
  storages.set('local-lvm', {
    ...storages.get('grp')!,
    storage: 'local-lvm',
    type: 'lvmthin',
    shared: false,
    nodes: ['pve1'],
    options,
  })
  pve1.local.set('local-lvm', makeBacking(64 * MIB))
  await scene.wait(20)

  setStorageNetwork(cluster, array, 'cut')
  await holdAllWorkers(scene)
  for (const name of ['probe', 'status', 'storages', 'resources'])
    await scene.play(`array.down.no-base.${name}`, usageMayDiffer)
}

/** Adds the array, an LVM group on its first LUN and an NFS share as storages. Returns the array. */
async function addStorages(scene: Scene): Promise<Backing> {
  const { shared, nodes } = scene.cluster
  const { storages } = scene.pve1.config
  for (const name of storages.keys()) if (name !== 'local') storages.delete(name)
  storages.get('local')!.content = ['iso', 'rootdir', 'vztmpl', 'snippets', 'backup', 'images']
  for (const node of nodes) node.local.set('local', makeBacking(6_249_086_976))

  const array = makeBacking(0, [makeLun(1, 12 * GIB)])
  shared.set(`iscsi:${portal}:${target}`, array)
  shared.set('nfs:172.16.1.20:/nas', makeBacking(8_350_302_208))
  await scene.send('POST /storage', { storage: 'array', type: 'iscsi', portal, target, content: 'none' })
  await scene.send('POST /storage', {
    ...lvmGroup,
    storage: 'Storage',
    vgname: 'vg_array',
    base: `array:${lunName(1)}`,
  })
  await scene.send('POST /storage', {
    storage: 'NASAccess',
    type: 'nfs',
    server: '172.16.1.20',
    export: '/nas',
    content: 'iso,images,vztmpl,backup',
  })
  return array
}

/**
 * Sends requests that hang on the lost array until all of pve2's pvedaemon workers are blocked. We observed these first
 * 130 seconds on the real cluster, but didn't record them.
 */
async function holdAllWorkers(scene: Scene): Promise<void> {
  await expect(scene.send('GET /nodes/pve2/storage/array/content')).rejects.toThrow('is not online')
  for (const path of ['storage', 'storage/Storage/content', 'storage/grp/content']) {
    await scene.send('GET /nodes/pve2/qemu')
    await expect(scene.send(`GET /nodes/pve2/${path}`)).rejects.toThrow('timed out')
  }
  await expect(scene.send('GET /nodes/pve2/qemu')).rejects.toThrow('timed out')
  await scene.send('GET /nodes/pve2/qemu')
}
