/**
 * Works out what would prevent a guest from migrating to another node. `vm migrate`, drains, HA changes, `impact`,
 * `health` and drills all ask here. `test/refusals/` lists Proxmox's refusals, including those that we can't predict.
 *
 * A migration has to pass three kinds of checks: of the guest's volumes (`volume-obstacles.ts`), of what the guest
 * needs in order to start on the target (its "start blockers"), and, for a live migration, of what can't move while it
 * runs.
 */
import type { GuestConfig } from '../../../proxmox/port.ts'
import { parseConfig } from '../../guests/config/parse.ts'
import { hasHostCpu, judgeCpuFit } from '../../guests/cpu-features.ts'
import { vmidOfSid } from '../../guests/ha-state.ts'
import { compareMachineVersions, lacksMachine, parseMachineVersion } from '../../guests/node-limits.ts'
import type { PlacementFacts } from '../../guests/prediction.ts'
import { findBlocker, findOfflineOnlyDevices, type StartBlocker } from '../../guests/start-blockers.ts'
import { supportsReplication } from '../../guests/start-facts.ts'
import type { Obstacle, Route } from './obstacle.ts'
import { findVolumeObstacles } from './volume-obstacles.ts'

export interface MigratedGuest {
  sid: string
  node: string
  /** Whether the guest runs before the migration, and so has to run after it. */
  running: boolean
  /** Set if a running VM is stopped for the migration, as a container always is. */
  isRestarted?: boolean
  startBlockers: readonly StartBlocker[]
}

/** Returns everything that would prevent the guest from migrating to `target`, with one obstacle for each key. */
export function findObstacles(
  facts: PlacementFacts,
  guest: MigratedGuest,
  target: string,
  copy: Route['copy'],
): Obstacle[] {
  const vmid = vmidOfSid(guest.sid)
  const config = facts.configs.get(vmid) ?? {}
  const isVm = guest.sid.startsWith('vm:')
  const isLive = isVm && guest.running && !guest.isRestarted
  const route: Route = { vmid, isVm, source: guest.node, target, isLive, copy }

  const obstacles = [...findVolumeObstacles(facts, config, route), ...findStartObstacles(guest, config, route)]
  // HA migrates as root with the option `force`, which skips the checks of shared memory and of the replication target.
  const isForced = facts.ha.managed.some(({ sid, state }) => sid === guest.sid && state !== 'ignored')
  if (config.ivshmem !== undefined && !isForced) obstacles.push({ why: 'shared-memory', key: 'ivshmem', storage: '' })
  if (isVm)
    obstacles.push(...findReplicationObstacles(facts, config, route, { needsReplicaTarget: isLive && !isForced }))
  if (isLive) obstacles.push(...findLiveObstacles(facts, config, route))
  return obstacles.filter(({ key }, index) => obstacles.findIndex((other) => other.key === key) === index)
}

/**
 * The start blockers that matter for a migration, apart from those of drives. Proxmox doesn't check snippets when it
 * migrates, and many admins keep a copy of them on each node.
 */
const whyByBlocker: Partial<Record<StartBlocker['code'], Obstacle['why']>> = {
  'ha-passthrough': 'passthrough',
  'ha-mapping': 'mapping',
  'ha-bridge': 'bridge',
  'ha-threads': 'threads',
  'ha-machine': 'machine',
  'ha-start-unknown': 'unknown',
}

function findStartObstacles(guest: MigratedGuest, config: GuestConfig, { isVm, target }: Route): Obstacle[] {
  const { drives, snippets, devices } = parseConfig(config)
  const skippedKeys = [...drives, ...snippets].map(({ key }) => key)

  return guest.startBlockers.flatMap((blocker): Obstacle[] => {
    const { key, storage } = blocker.values
    const why = whyByBlocker[blocker.code]
    if (why === undefined || skippedKeys.includes(key) || !findBlocker([blocker], target)) return []

    // Proxmox checks a VM's devices in every migration. A stopped guest needs the rest only when it starts.
    const isVmDevice = isVm && devices.some((device) => device.key === key)
    if (!guest.running && !isVmDevice && why !== 'unknown') return []
    return [blocker.isLate ? { why, key, storage, isLate: true } : { why, key, storage }]
  })
}

function findReplicationObstacles(
  facts: PlacementFacts,
  config: GuestConfig,
  route: Route,
  { needsReplicaTarget }: { needsReplicaTarget: boolean },
): Obstacle[] {
  const reading = facts.migration?.replicationJobs
  if (!reading) return []

  const obstacle = { key: 'replication', storage: '' }
  if (!reading.isKnown) {
    const zfsNames = facts.storages.filter(supportsReplication).map(({ storage }) => storage)
    const mayBeReplicated = parseConfig(config).disks.some(({ storage }) => zfsNames.includes(storage))
    if (!needsReplicaTarget || !mayBeReplicated) return []

    const unknown: Obstacle = { ...obstacle, why: 'unknown' }
    return [reading.reason.kind === 'no-answer' ? { ...unknown, isLate: true } : unknown]
  }

  const jobs = reading.value.filter(({ guest }) => guest === route.vmid)
  const jobToTarget = jobs.find(({ target }) => target === route.target)
  if (jobToTarget?.isBeingRemoved) return [{ ...obstacle, why: 'replication-removal' }]
  if (jobToTarget || jobs.length === 0 || !needsReplicaTarget) return []
  return [{ ...obstacle, why: 'replication', storage: jobs[0]!.target }]
}

/** The first machine version whose VNC clipboard survives a live migration. */
const clipboardMachineVersion = '10.1'

function findLiveObstacles(facts: PlacementFacts, config: GuestConfig, { vmid, source, target }: Route): Obstacle[] {
  const obstacles: Obstacle[] = []
  for (const key of findOfflineOnlyDevices(config, facts)) obstacles.push({ why: 'mapped-live', key, storage: '' })

  // These settings encrypt the VM's memory with a key of its node's CPU.
  for (const key of ['amd-sev', 'intel-tdx']) {
    if (config[key] !== undefined) obstacles.push({ why: 'offline-only', key, storage: '' })
  }

  const machine = facts.migration?.runningMachines.get(vmid) ?? ''
  if (lacksMachine(facts.newestMachines, target, machine))
    obstacles.push({ why: 'machine', key: 'machine', storage: machine })

  const version = parseMachineVersion(machine)
  const isClipboardStuck = version !== undefined && compareMachineVersions(version, clipboardMachineVersion) < 0
  if (isClipboardStuck && parseConfig(config).hasVncClipboard)
    obstacles.push({ why: 'offline-only', key: 'clipboard=vnc', storage: '' })

  const cpuFit = hasHostCpu(config) ? judgeCpuFit(facts.cpuFeatures, source, target) : 'fits'
  if (cpuFit !== 'fits') obstacles.push({ why: cpuFit === 'unknown' ? 'unknown' : 'cpu', key: 'cpu', storage: '' })
  return obstacles
}
