/**
 * The parts that simulated VM and container migrations share: the checks before the task starts, and the `Migration`
 * object that holds a running task's context.
 *
 * The phases of a migration are in `qemu/qemu-migration.ts` and `lxc/lxc-migration.ts`.
 */
import { badParams, fail } from '../../base/fault.ts'
import { readRules } from '../../ha/rules.ts'
import { logTime } from '../../logs/local-time.ts'
import { formatSid, type GuestType, guestName } from '../../model/guests.ts'
import { canReach, type NodeContext, nodeByName, type SimNode } from '../../model/model.ts'
import { type Context, checkQuorum } from '../../requests/router.ts'
import { formatDuration, type TaskHandle } from '../../system/tasks.ts'

/** Maps a storage on the source node to the storage to use on the target node. */
type StorageMap = (storage: string) => string

export interface MigrationOptions {
  withLocalDisks?: boolean
  /** Whether root has passed `force`, as HA always does. */
  isForced?: boolean
  mapping?: StorageMap
}

export interface Migration extends Required<MigrationOptions> {
  /** The simulator and the source node. */
  place: NodeContext
  vmid: number
  target: SimNode
  task: TaskHandle
  /** Whether the guest was running when the migration began. */
  running: boolean
  /** Writes a line to the task log, prefixed with a timestamp. */
  log(line: string): void
  /** Waits, and then throws if the source node can no longer reach the target. */
  sleep(seconds: number): Promise<void>
  progress(percent: number): void
  /** Formats the time since the migration began, such as `duration 00:00:17`. */
  duration(): string
}

/**
 * Parses a parameter like `targetstorage`, a comma-separated list of `from:to` pairs and a default storage for all
 * other disks. If the parameter is missing or `1`, every storage maps to itself.
 */
export function storageMap(text: string | undefined): StorageMap {
  if (text === undefined || text === '1') return (storage) => storage

  const pairs = text.split(',').map((pair) => pair.split(':'))
  const defaultTarget = pairs.find((pair) => pair.length === 1)?.[0]
  return (storage) => {
    const mappedTarget = pairs.find(([from, to]) => from === storage && to !== undefined)?.[1]
    return mappedTarget ?? defaultTarget ?? storage
  }
}

const listMembers = ({ config }: Context) => (config.corosync?.nodes ?? []).map(({ name }) => name)

export const otherNodes = (ctx: Context) => listMembers(ctx).filter((name) => name !== ctx.node.name)

export function requireTargetNode(ctx: Context): SimNode {
  const target = ctx.str('target')
  checkQuorum(ctx)
  if (target === ctx.node.name) throw badParams({ target: 'target is local node.' })

  const node = listMembers(ctx).includes(target) ? nodeByName(ctx.sim, target) : undefined
  if (!node) throw fail(`no such cluster node '${target}'`)
  return node
}

/**
 * Returns how HA's resource affinity rules restrict a migration. `dependent` lists the services that must run on the
 * same node as the guest, and `blockingOn(node)` lists those on `node` that must be kept apart from it. An empty list
 * is returned as `undefined`.
 */
export function readHaConstraints({ config, vmid }: Context, type: GuestType) {
  const rules = readRules(config.ha)
  const sid = formatSid({ type, vmid })
  const dependent = rules.together(sid)

  const findNodeOfService = (other: string) => config.guests.get(Number(other.split(':')[1]))?.node
  const blockingOn = (node: string) => {
    const blocking = rules.apart(sid).filter((other) => findNodeOfService(other) === node)
    return blocking.length > 0 ? blocking.map((other) => ({ sid: other, cause: 'resource-affinity' })) : undefined
  }

  return { dependent: dependent.length > 0 ? dependent : undefined, blockingOn }
}

export function newMigration(
  place: NodeContext,
  vmid: number,
  target: SimNode,
  task: TaskHandle,
  { withLocalDisks = false, isForced = false, mapping = storageMap(undefined) }: MigrationOptions,
): Migration {
  const { clock } = place.sim
  const startedAt = clock.now()
  task.setTargetNode(target.name)
  return {
    place,
    vmid,
    target,
    task,
    withLocalDisks,
    isForced,
    mapping,
    running: place.node.processes.has(vmid),
    log: (line) => task.log(`${logTime(place.node, clock.now())} ${line}`),
    progress: task.progress,
    duration: () => `duration ${formatDuration(clock.now() - startedAt)}`,
    async sleep(seconds) {
      await task.sleep(seconds)
      if (!canReach(place.node, target)) throw fail('lost connection to the target node')
    },
  }
}

/** Logs why the migration was aborted, and returns the error for the caller to throw. */
export function abortMigration({ log, duration }: Migration, reason: string) {
  log(`ERROR: migration aborted (${duration()}): ${reason}`)
  return fail('migration aborted')
}

/** Simulates the SSH login to the target that starts every migration. Throws if the target is unreachable. */
export async function connect(migration: Migration, guest: { type: GuestType; vmid: number }) {
  const { place, target, task, log } = migration
  if (!canReach(place.node, target)) {
    log(`# /usr/bin/ssh -e none -o 'BatchMode=yes' -o 'HostKeyAlias=${target.name}' root@${target.ip} /bin/true`)
    await task.sleep(3)
    log(`ssh: connect to host ${target.ip} port 22: No route to host`)
    throw abortMigration(migration, `Can't connect to destination address using public key`)
  }

  await task.sleep(1)
  log(`starting migration of ${guestName(guest)} to node '${target.name}' (${target.ip})`)
}
