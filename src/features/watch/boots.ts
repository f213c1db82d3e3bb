/**
 * Tracks the boot of each node that has been offline, and reports a boot that stalls. The cluster watcher calls this on
 * every poll, and it only uses data that the watcher fetches anyway. Other checks consult the result, so that they
 * don't mistake a normal stage of booting for a new fault.
 *
 * A node that comes back may only have lost its network. We treat it as booting until its uptime shows otherwise. The
 * boot is complete when the node's `startall` task, which starts its guests, has finished. We recognize this boot's
 * `startall` by its being newer than the last one we saw, since Quorum's clock may differ from the node's.
 */
import { judgeLrm } from '../../core/evidence/ha-protection.ts'
import { judgeBoot } from '../../core/evidence/node-boot.ts'
import { isUp } from '../../core/evidence/node-liveness.ts'
import type { Task } from '../../proxmox/port.ts'
import type { CopyOnWriteRecord } from './copy-on-write.ts'
import type { EventCollector } from './event-collector.ts'
import type { ClusterSnapshot } from './snapshot.ts'
import type { FollowedBoot, WatchedNode, WatchState } from './state.ts'

/** How long corosync may take to notice that a node is gone. A node that resets itself is already booting by then. */
const lossNoticedWithinMs = 20_000
/** No node goes down and rejoins the cluster in less time than this, so a shorter gap can't hide a reboot. */
const shortestRebootMs = 20_000

/** Returns whether we are waiting for the node to boot. That includes an offline node, but not a reported stall. */
export const isBootAwaited = (node: WatchedNode | undefined): boolean =>
  node?.boot !== undefined && !node.boot.isStallReported

export const listAwaitedBoots = ({ nodes = {} }: Partial<WatchState>): string[] =>
  Object.keys(nodes).filter((name) => isBootAwaited(nodes[name]))

/**
 * Returns how long a state has lasted since `since`, not counting any time before the node finished booting. That is 0
 * while the node has rejoined the cluster (`votedSince` is set) but is still booting.
 */
export function measureSinceBoot(since: number, node: WatchedNode | undefined, watchedMs: number): number {
  if (isBootAwaited(node) && node?.boot?.votedSince !== undefined) return 0
  return watchedMs - Math.max(since, node?.bootedSince ?? since)
}

/**
 * Returns the record for tracking a boot. If one is already being tracked, its `missedAtMs` is kept.
 * @param missedAtMs when we lost sight of the node, on Proxmox's clock
 */
export const expectBoot = ({ boot }: WatchedNode, missedAtMs: number): FollowedBoot => ({
  missedAtMs: boot?.missedAtMs ?? missedAtMs,
})

/** Starts, advances or ends the boot record of each node in `nodes`, and reports stalled boots. */
export function compareBoots(
  snapshot: ClusterSnapshot,
  nodes: CopyOnWriteRecord<WatchedNode>,
  collector: EventCollector,
): void {
  const previousPollAtMs = collector.now - Math.max(snapshot.gapMs, snapshot.simulatedGapMs ?? 0)

  for (const member of snapshot.status?.members ?? []) {
    const old = nodes.get(member.name)!
    const node = { ...old }
    // Expect a boot if the node went offline, including in the middle of a boot, or if nobody was watching.
    // `votedSince` is when the node rejoined the cluster.
    const hasLeft = !isUp(member) && node.wasOnline && (!node.boot || node.boot.votedSince !== undefined)
    const wasUnwatched = snapshot.followsMonitoringGap && snapshot.gapMs >= shortestRebootMs && !node.boot
    if (hasLeft || wasUnwatched) node.boot = expectBoot(node, previousPollAtMs)

    if (node.boot && isUp(member)) followBoot(member.name, node, node.boot, snapshot, collector)

    // Outside a boot, remember the newest `startall`, so that we can tell the next boot's from it.
    const bulkStart = findNewBulkStart(member.name, node, snapshot)
    if (bulkStart && !node.boot) node.bulkStartAt = bulkStart.starttime
    if (JSON.stringify(node) !== JSON.stringify(old)) nodes.set(member.name, node)
  }
}

/** Advances the boot of a node that is online again, and reports a stall or its end. Mutates `node`. */
function followBoot(
  name: string,
  node: WatchedNode,
  before: FollowedBoot,
  snapshot: ClusterSnapshot,
  collector: EventCollector,
): void {
  const { watchedMs, tasks, ha = [] } = snapshot
  const boot = { ...before, votedSince: before.votedSince ?? watchedMs }
  node.boot = boot

  if (hasKeptRunning(name, boot, snapshot, collector.now)) {
    delete node.boot
    return
  }
  if (!tasks) return

  // Hide the `startall` tasks of earlier boots, which would make this boot look finished.
  const bulkStart = findNewBulkStart(name, node, snapshot)
  const tasksOfThisBoot = tasks.filter((task) => task.type !== 'startall' || task === bulkStart)
  const progress = judgeBoot({
    seen: { node: name, nowSeconds: collector.now / 1000, haEntries: ha, tasks: tasksOfThisBoot },
    secondsSinceVote: (watchedMs - boot.votedSince) / 1000,
  })

  // If the uptime hasn't confirmed a boot, a healthy node may simply have had no `startall` to run.
  const isUnconfirmedStall = progress.verdict === 'stalled' && progress.awaits === 'guests' && !boot.isConfirmed
  if (isUnconfirmedStall && !bulkStart && !boot.isStallReported) {
    delete node.boot
    return
  }

  if (progress.verdict === 'stalled' && !boot.isStallReported) {
    boot.isStallReported = true
    const beganAt = collector.fromWatchedTime(boot.votedSince)
    collector.report('node.boot-stalled', name, { node: name, cause: `boot-${progress.awaits}`, beganAt })
  }
  if (progress.verdict !== 'booted') return

  if (boot.isStallReported) collector.report('node.booted', name, { node: name })
  node.bootedSince = watchedMs
  delete node.boot
  // Reset the timer for the node's HA service (LRM), which may write its first status just after `startall` ends.
  delete node.lrmDeadSince
}

/**
 * Returns whether the node turns out not to have rebooted, and records what its uptime shows in `boot`.
 *
 * Right after rejoining, a node can still be listed with its uptime from before the reboot. So a high uptime only
 * counts once it has increased, or once the node's HA service (LRM) is alive.
 */
function hasKeptRunning(name: string, boot: FollowedBoot, { resources, ha }: ClusterSnapshot, nowMs: number): boolean {
  const uptime = resources?.nodes?.find((row) => row.name === name)?.uptime
  if (!uptime || boot.isConfirmed) return false

  // The node has rebooted if its uptime fits into the time since we lost it: for example, 40 s after 90 s away.
  if (uptime * 1000 <= nowMs - boot.missedAtMs + lossNoticedWithinMs) {
    boot.isConfirmed = true
    return false
  }

  boot.firstUptime ??= uptime
  const lrm = ha?.find(({ type, node }) => type === 'lrm' && node === name)
  return uptime > boot.firstUptime || (lrm !== undefined && judgeLrm(lrm).verdict === 'alive')
}

/**
 * Returns the node's newest `startall` that we haven't seen before. Ignores those with `unexpected status`, which were
 * cut short by a power loss and didn't complete a boot.
 */
function findNewBulkStart(name: string, node: WatchedNode, { tasks = [] }: ClusterSnapshot): Task | undefined {
  const bulkStarts = tasks.filter((task) => task.type === 'startall' && task.node === name)
  const unseen = bulkStarts.filter(({ starttime }) => starttime > (node.bulkStartAt ?? 0))
  return unseen.filter(({ exit }) => exit !== 'unexpected status').sort((a, b) => b.starttime - a.starttime)[0]
}
