/**
 * Reports when an online node's HA service, the local resource manager (LRM), has died or lost its lock, and when it
 * recovers. `compare.ts` calls this for every snapshot that has quorum and a working HA manager.
 */
import { judgeLrm } from '../../core/evidence/ha-protection.ts'
import { isBootAwaited } from './boots.ts'
import type { CopyOnWriteRecord } from './copy-on-write.ts'
import type { EventCollector } from './event-collector.ts'
import type { ClusterSnapshot } from './snapshot.ts'
import type { WatchedNode } from './state.ts'

/** How long an LRM may be silent before we report it, since a package update restarts it. */
const lrmRestartMs = 60_000

export function compareLrms(
  snapshot: ClusterSnapshot,
  nodes: CopyOnWriteRecord<WatchedNode>,
  collector: EventCollector,
): void {
  for (const entry of snapshot.ha ?? []) {
    const { type, node: name, status } = entry
    const old = type === 'lrm' ? nodes.get(name) : undefined
    if (!old) continue

    const condition = classifyLrm(old, judgeLrm(entry), snapshot.manager?.lrms[name])
    if (condition === 'unknown') continue

    const node = { ...old }
    if (condition === 'alive' || condition === 'node-offline') {
      if (condition === 'alive' && node.isLrmReported) collector.report('lrm.back', name, { node: name })
      delete node.lrmDeadSince
      delete node.isLrmReported
    } else {
      node.lrmDeadSince ??= snapshot.watchedMs
      // Don't report a node that is still booting, since its LRM starts late. `boots.ts` reports a stalled boot.
      const isOverdue = !isBootAwaited(node) && snapshot.watchedMs - node.lrmDeadSince >= lrmRestartMs
      if (isOverdue && !node.isLrmReported) {
        node.isLrmReported = true
        const cause = condition === 'dead' ? undefined : condition
        const beganAt = collector.fromWatchedTime(node.lrmDeadSince)
        collector.report('lrm.dead', name, { node: name, cause, raw: status, beganAt })
      }
    }
    nodes.set(name, node)
  }
}

function classifyLrm(node: WatchedNode, health: ReturnType<typeof judgeLrm>, lrm?: { state?: string | undefined }) {
  // After a time drift or an unreadable status, even Proxmox can't tell, so neither start nor end an alert.
  if (health.verdict === 'unknown' && health.reason.kind === 'error') return 'unknown'
  // An offline node is already reported as `node.lost`, so its LRM needs no separate alert.
  if (!node.isOnline) return 'node-offline'
  if (lrm?.state === 'lost_agent_lock') return 'lost-lock'
  // Also report a status that we don't recognize, because nothing shows that this LRM is working.
  if (health.verdict === 'unknown') return 'unfamiliar'
  if (health.verdict !== 'alive') return 'dead'
  // Without the LRM's state, we can't confirm that it has its lock again.
  return lrm ? 'alive' : 'unknown'
}
