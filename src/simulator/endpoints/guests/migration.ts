/**
 * Migrations of VMs and containers: the checks before the task, and what both tasks do alike.
 *
 * A `Migration` is the context of one task, whose `log` and `sleep` add Proxmox's timestamps and fail when the target
 * becomes unreachable. The phases themselves are in qemu/qemu-migration.ts and lxc/lxc-migration.ts.
 */
import { badParams, fail } from '../../base/fault.ts'
import { readRules } from '../../ha/rules.ts'
import { logTime } from '../../logs/local-time.ts'
import { formatSid, type GuestType, guestName } from '../../model/guests.ts'
import { canReach, type NodeContext, nodeByName, type SimNode } from '../../model/model.ts'
import { type Context, checkQuorum } from '../../requests/router.ts'
import { formatDuration, type TaskHandle } from '../../system/tasks.ts'

/** The storage on the target for a storage of this node. */
type StorageMap = (storage: string) => string

export interface MigrationOptions {
  withLocalDisks?: boolean
  mapping?: StorageMap
}

export interface Migration extends Required<MigrationOptions> {
  place: NodeContext
  vmid: number
  target: SimNode
  task: TaskHandle
  running: boolean
  /** Adds the time to the line. */
  log(line: string): void
  /** Throws if the nodes lose their connection. */
  sleep(seconds: number): Promise<void>
  progress(percent: number): void
  /** `duration 00:00:17` */
  duration(): string
}

/** A parameter like `targetstorage`: one storage for all disks, or pairs `from:to`. Without it, or with `1`, the storages stay the same. */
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
  { withLocalDisks = false, mapping = storageMap(undefined) }: MigrationOptions,
): Migration {
  const { clock } = place.sim
  const startedAt = clock.now()
  return {
    place,
    vmid,
    target,
    task,
    withLocalDisks,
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

/** Logs the reason and returns the task's error. */
export function abortMigration({ log, duration }: Migration, reason: string) {
  log(`ERROR: migration aborted (${duration()}): ${reason}`)
  return fail('migration aborted')
}

/** Logs in to the target with ssh, as Proxmox does first. */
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
