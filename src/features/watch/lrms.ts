/**
 * Reports an online node whose HA agent, the local resource manager (LRM), is dead or lost its lock, and its recovery.
 * compare.ts calls it for each snapshot with quorum and a working HA manager.
 */
import { judgeLrm } from '../../core/evidence/ha-protection.ts'
import { isBootAwaited } from './boots.ts'
import type { Draft } from './copy-on-write.ts'
import type { EventCollector } from './event-collector.ts'
import type { ClusterSnapshot } from './snapshot.ts'
import type { WatchedNode } from './state.ts'

/** An update restarts the LRM, so a silent one is reported only after this time. */
const lrmRestartMs = 60_000

export function compareLrms(snapshot: ClusterSnapshot, nodes: Draft<WatchedNode>, collector: EventCollector): void {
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
      // A booting node starts its LRM late. If the boot stalls, boots.ts reports that first.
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
  // After a time drift or an unreadable status, Proxmox itself cannot tell. That neither begins nor ends an alert.
  if (health.verdict === 'unknown' && health.reason.kind === 'error') return 'unknown'
  // An offline node is reported as `node.lost`, and needs no second alert for its LRM.
  if (!node.isOnline) return 'node-offline'
  if (lrm?.state === 'lost_agent_lock') return 'lost-lock'
  // A status that Quorum does not know is reported too, because nothing shows that this LRM works.
  if (health.verdict === 'unknown') return 'unfamiliar'
  if (health.verdict !== 'alive') return 'dead'
  // Without the state of the LRM, nothing says that it has its lock again.
  return lrm ? 'alive' : 'unknown'
}
