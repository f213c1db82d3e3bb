/**
 * Creates the parts of a simulated Ceph cluster, such as daemons, OSDs and pools. The API endpoints and the scenarios
 * share these functions, which don't validate anything.
 *
 * See `model/ceph.ts` for the data model. A new pool's placement groups have no OSDs until `placement.ts` assigns them.
 */

import { MIB } from '../base/sizes.ts'
import type { Ceph, CephDaemon, CephPool, Osd } from '../model/ceph.ts'
import type { DiskDevice } from '../model/hardware.ts'
import type { NodeContext, SimCluster } from '../model/model.ts'
import type { StorageEntry } from '../model/storages.ts'
import { allGroups } from './placement.ts'

export const newCeph = (sim: SimCluster): Ceph => ({
  fsid: sim.random.uuid(),
  publicNetwork: '',
  clusterNetwork: '',
  defaultSize: 3,
  defaultMinSize: 2,
  monitors: [],
  quorum: [],
  electionEndsAt: 0,
  managers: [],
  osds: [],
  pools: [],
  lastPoolId: 0,
  flags: new Set(),
  extraChecks: [],
  recoveryBytesPerSecond: 200 * MIB,
  isRecovering: false,
  placementKey: '',
  updatedAt: sim.clock.now(),
})

export function newDaemon({ sim, node }: NodeContext, name: string): CephDaemon {
  const now = sim.clock.now()
  return { name, node: node.name, command: 'start', commandAt: now, lastSeenAt: now }
}

/** Creates an OSD on the disk. It gets the lowest free ID, so a replacement reuses the ID of a destroyed OSD. */
export function addOsd(place: NodeContext, ceph: Ceph, disk: DiskDevice): Osd {
  const takenIds = new Set(ceph.osds.map(({ id }) => id))
  let id = 0
  while (takenIds.has(id)) id++

  const osd: Osd = {
    ...newDaemon(place, String(id)),
    id,
    devpath: disk.devpath,
    diskSerial: disk.serial,
    sizeBytes: disk.size,
    deviceClass: disk.type === 'usb' ? 'hdd' : disk.type,
    isUp: false,
    placement: 'in',
    latencyMs: 2,
  }

  disk.used = 'LVM'
  disk.osdId = id
  ceph.osds.push(osd)
  ceph.osds.sort((a, b) => a.id - b.id)

  // Ceph's manager creates a pool for itself as soon as there are enough OSDs.
  const hasManagerPool = ceph.pools.some(({ name }) => name === '.mgr')
  if (ceph.osds.length >= ceph.defaultSize && !hasManagerPool) {
    const pool = addPool(place.sim, ceph, '.mgr', 1)
    pool.application = 'mgr'
  }
  return osd
}

export function removeOsd(ceph: Ceph, osd: Osd): void {
  const isOther = (other: Osd): boolean => other !== osd
  ceph.osds = ceph.osds.filter(isOther)

  for (const { group } of allGroups(ceph)) {
    group.holders = group.holders.filter(isOther)
    group.outdated = group.outdated.filter(isOther)
  }
}

export function addPool(sim: SimCluster, ceph: Ceph, name: string, groupCount: number): CephPool {
  ceph.lastPoolId++
  const pool: CephPool = {
    id: ceph.lastPoolId,
    name,
    size: ceph.defaultSize,
    minSize: ceph.defaultMinSize,
    autoscaleMode: 'on',
    application: 'rbd',
    createdAt: sim.clock.now(),
    groups: [],
    backing: { total: 0, baseUsed: 0, volumes: [] },
  }
  setGroupCount(pool, groupCount)

  ceph.pools.push(pool)
  sim.shared.set(`ceph:${name}`, pool.backing)
  return pool
}

/**
 * Sets the number of placement groups. A new group is split off from an existing one, and starts on that parent's OSDs.
 */
export function setGroupCount(pool: CephPool, groupCount: number): void {
  const parents = pool.groups
  pool.groups = Array.from({ length: groupCount }, (_, index) => {
    // A new pool has no parents, so its groups get the empty defaults.
    const { isCreated = false, targets = [], holders = [], outdated = [] } = parents[index % parents.length] ?? {}
    return {
      id: `${pool.id}.${index.toString(16)}`,
      isCreated,
      targets,
      holders: [...holders],
      outdated: [...outdated],
      copiedBytes: 0,
    }
  })
}

export const storageFor = ({ name }: CephPool): StorageEntry => ({
  storage: name,
  type: 'rbd',
  content: ['rootdir', 'images'],
  shared: true,
  disable: false,
  options: { pool: name, krbd: 0 },
})
