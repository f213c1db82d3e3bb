/**
 * Follows the boot of each node that was away, and reports one that stalls. It uses only lists that the watcher reads
 * anyway. The other comparisons and the incidents ask here, so that they take no stage of a boot for a new fault.
 *
 * A node that returns may have lost only its network. It counts as booting until its uptime shows otherwise. The
 * `startall` of this boot is one that is later than the last known, since Quorum's clock may differ from the node's.
 */
import { judgeLrm } from '../../core/evidence/ha-protection.ts'
import { judgeBoot } from '../../core/evidence/node-boot.ts'
import { isUp } from '../../core/evidence/node-liveness.ts'
import type { Task } from '../../proxmox/port.ts'
import type { Draft } from './copy-on-write.ts'
import type { EventCollector } from './event-collector.ts'
import type { ClusterSnapshot } from './snapshot.ts'
import type { FollowedBoot, WatchedNode, WatchState } from './state.ts'

/** A node that resets itself boots again before corosync has noticed its loss. */
const lossNoticedWithinMs = 20_000

/** It also holds for a node that is still away, but not once a stall was reported. */
export const isBootAwaited = (node: WatchedNode | undefined): boolean =>
  node?.boot !== undefined && !node.boot.isStallReported

export const listAwaitedBoots = ({ nodes = {} }: Partial<WatchState>): string[] =>
  Object.keys(nodes).filter((name) => isBootAwaited(nodes[name]))

/** For how long a state has lasted, without the time until the end of this node's boot. */
export function measureSinceBoot(since: number, node: WatchedNode | undefined, watchedMs: number): number {
  if (isBootAwaited(node) && node?.boot?.votedSince !== undefined) return 0
  return watchedMs - Math.max(since, node?.bootedSince ?? since)
}

/** @param missedAtMs on Proxmox's clock. A boot that is already followed keeps its beginning. */
export const expectBoot = ({ boot }: WatchedNode, missedAtMs: number): FollowedBoot => ({
  missedAtMs: boot?.missedAtMs ?? missedAtMs,
})

export function compareBoots(snapshot: ClusterSnapshot, nodes: Draft<WatchedNode>, collector: EventCollector): void {
  const previousPollAtMs = collector.now - Math.max(snapshot.gapMs, snapshot.simulatedGapMs ?? 0)

  for (const member of snapshot.status?.members ?? []) {
    const old = nodes.get(member.name)!
    const node = { ...old }
    const hasLeft = !isUp(member) && node.wasOnline && (!node.boot || node.boot.votedSince !== undefined)
    const wasUnwatched = snapshot.followsUnwatchedTime && !node.boot
    if (hasLeft || wasUnwatched) node.boot = expectBoot(node, previousPollAtMs)

    if (node.boot && isUp(member)) followBoot(member.name, node, node.boot, snapshot, collector)

    const bulkStart = findNewBulkStart(member.name, node, snapshot)
    if (bulkStart && !node.boot) node.bulkStartAt = bulkStart.starttime
    if (JSON.stringify(node) !== JSON.stringify(old)) nodes.set(member.name, node)
  }
}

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

  const bulkStart = findNewBulkStart(name, node, snapshot)
  const ownTasks = tasks.filter((task) => task.type !== 'startall' || task === bulkStart)
  const progress = judgeBoot({
    seen: { node: name, nowSeconds: collector.now / 1000, haEntries: ha, tasks: ownTasks },
    secondsSinceVote: (watchedMs - boot.votedSince) / 1000,
  })

  // Without an uptime that shows a boot, a working node may just have had no `startall` to run.
  const isUnprovedStall = progress.verdict === 'stalled' && progress.awaits === 'guests' && !boot.isConfirmed
  if (isUnprovedStall && !bulkStart && !boot.isStallReported) {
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
  // The LRM may write its first status a moment after `startall` has ended.
  delete node.lrmDeadSince
}

/** Right after its vote, a node can still be listed with the uptime of its last boot. Notes that uptime in `boot`. */
function hasKeptRunning(name: string, boot: FollowedBoot, { resources, ha }: ClusterSnapshot, nowMs: number): boolean {
  const uptime = resources?.nodes?.find((row) => row.name === name)?.uptime
  if (!uptime || boot.isConfirmed) return false

  if (uptime * 1000 <= nowMs - boot.missedAtMs + lossNoticedWithinMs) {
    boot.isConfirmed = true
    return false
  }

  boot.firstUptime ??= uptime
  const lrm = ha?.find(({ type, node }) => type === 'lrm' && node === name)
  return uptime > boot.firstUptime || (lrm !== undefined && judgeLrm(lrm).verdict === 'alive')
}

/** A task that ended with the node's power has the status `unexpected status`, and has finished no boot. */
function findNewBulkStart(name: string, node: WatchedNode, { tasks = [] }: ClusterSnapshot): Task | undefined {
  const bulkStarts = tasks.filter((task) => task.type === 'startall' && task.node === name)
  const unseen = bulkStarts.filter(({ starttime }) => starttime > (node.bulkStartAt ?? 0))
  return unseen.filter(({ exit }) => exit !== 'unexpected status').sort((a, b) => b.starttime - a.starttime)[0]
}
