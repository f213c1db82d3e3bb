import { requestEach } from '../core/parallel.ts'
import { shellOptions } from '../core/shell.ts'
import type { TaskEnd } from '../core/worker.ts'
import { type ClusterModel, type ModelGuest, modelCluster } from '../ha/cluster-model.ts'
import { findBlocker } from '../ha/start-blockers.ts'
import type { Guest, GuestConfig, GuestRef, Params, Proxmox } from '../proxmox/port.ts'
import { findStorage } from './choose-storage.ts'
import { parseOptions } from './config-change.ts'
import { toolOf } from './guest.ts'
import { runTask, type WithSteps } from './guest-job.ts'
import { numberOf } from './ha-state.ts'
import { readSite, type SiteLook } from './prediction.ts'

/** What is needed to plan the migration of some guests. */
export interface MigrationFacts {
  site: SiteLook
  model: ClusterModel
  /** The CPU features of each node. Read only if a VM has the CPU type `host`. */
  cpuFlags: ReadonlyMap<string, readonly string[]>
}

const hasHostCpu = (config: GuestConfig) => ['host', 'max'].includes(parseOptions(config.cpu, 'cputype').cputype ?? '')

/** Proxmox's own check of a migration is not used: it needs the privilege to migrate, and plans are made with the read token. */
export async function readMigrationFacts(
  proxmox: Proxmox,
  isWanted: (guest: Guest) => boolean,
  signal: AbortSignal,
): Promise<MigrationFacts> {
  const site = await readSite(proxmox, isWanted, signal)
  const cpuFlags = new Map<string, string[]>()
  if ([...site.configs.values()].some(({ config }) => hasHostCpu(config))) {
    const online = site.ha.nodes.filter(({ status }) => status === 'online')
    await requestEach(online, async ({ name }) =>
      cpuFlags.set(name, (await proxmox.hostStatus(name, { signal })).flags),
    )
  }
  return { site, model: modelCluster(site), cpuFlags }
}

/** Something that prevents a migration. `key` is the drive or device. */
export interface Obstacle {
  why: (typeof reasons)[keyof typeof reasons] | 'snapshots' | 'cpu'
  key: string
  storage: string
}

const reasons = {
  'ha-template': 'template',
  'ha-local-disk': 'local-disk',
  'ha-cdrom': 'cdrom',
  'ha-storage': 'storage',
  'ha-host-file': 'host-file',
  'ha-passthrough': 'passthrough',
} as const

/**
 * Everything that prevents the migration of a guest to one node.
 * @param copy whether disks on local storages may be copied, and to which storage. Default: the one of the same name
 */
export function findObstacles(
  { site, cpuFlags }: MigrationFacts,
  guest: Pick<ModelGuest, 'sid' | 'node' | 'running' | 'startBlockers'>,
  target: string,
  copy: { isAllowed: boolean; storage?: string | undefined },
): Obstacle[] {
  const config = site.configs.get(numberOf(guest.sid))?.config ?? {}
  const isLive = guest.running && guest.sid.startsWith('vm:')
  const obstacles = guest.startBlockers
    .filter((blocker) => findBlocker([blocker], target))
    .flatMap(({ code, values: { key, storage } }): Obstacle[] => {
      const why = code === 'ha-local-disk' ? whyNotCopied(storage) : reasons[code]
      return why === undefined ? [] : [{ why, key, storage }]
    })
  const lacksFeatures = cpuFlags.get(guest.node)?.some((flag) => cpuFlags.get(target)?.includes(flag) === false)
  return isLive && hasHostCpu(config) && lacksFeatures
    ? [...obstacles, { why: 'cpu', key: 'cpu', storage: '' }]
    : obstacles

  function whyNotCopied(storage: string): Obstacle['why'] | undefined {
    if (!findStorage(site.ha.storages, target, copy.storage ?? storage)) return 'storage'
    const type = findStorage(site.ha.storages, guest.node, storage)?.type
    // Thin LVM cannot export snapshots. While the VM runs only ZFS can, if it is replicated.
    if (config.parent !== undefined && (type === 'lvmthin' || (isLive && type !== 'zfspool'))) return 'snapshots'
    return copy.isAllowed ? undefined : 'local-disk'
  }
}

/** How a guest that HA does not manage is migrated. */
export interface Migration {
  target: string
  running: boolean
  /** Disks on local storages are copied, to `storage` if it is given. */
  localDisks: boolean
  storage?: string | undefined
}

const migrationOptions = (kind: GuestRef['kind'], { running, localDisks, storage }: Migration): Params =>
  kind === 'qemu'
    ? { online: running || undefined, 'with-local-disks': localDisks || undefined, targetstorage: storage }
    : { restart: running || undefined, 'target-storage': storage }

/** The same by hand. */
export const migrationLine = (guest: Omit<GuestRef, 'node'>, migration: Migration): string =>
  `${toolOf(guest)} migrate ${guest.vmid} ${migration.target} ${shellOptions(migrationOptions(guest.kind, migration))}`.trim()

/** Migrates a guest in the step `move`. @throws Refused if Proxmox does not, or if the task fails */
export const migrateGuest = (
  context: WithSteps<'move'>,
  guest: GuestRef,
  migration: Migration,
  round = 1,
): Promise<TaskEnd> =>
  runTask(context, 'move', {
    guest,
    round,
    type: guest.kind === 'qemu' ? 'qmigrate' : 'vzmigrate',
    send: () =>
      context.proxmox.migrateGuest(guest, { target: migration.target, ...migrationOptions(guest.kind, migration) }),
  })
