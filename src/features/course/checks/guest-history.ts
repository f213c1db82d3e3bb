/**
 * Checks a lesson's goals about how a guest reached its state, which its present state cannot show.
 *
 * For example, a VM on pve2 may have migrated live, or have been stopped and started there, or have been recovered by
 * HA after a crash. The student's simulated cluster records each start and stop, with the nodes that were offline at
 * each start, and these checks read that record.
 */
import type { Guest } from '../../../proxmox/port.ts'
import type { StudentClusterEvent } from '../classroom/student.ts'
import type { LessonFacts } from '../lesson.ts'
import { type GoalFinding, missing } from './finding.ts'
import { any, type CheckOf } from './schema.ts'

export function checkHistory(check: CheckOf<'guest'>, guest: Guest, { history }: LessonFacts): GoalFinding[] {
  const { neverStopped, startedWithout, survived = [] } = check
  const { name, node } = guest
  const events = history.filter(({ vmid }) => vmid === guest.vmid)
  const findings: GoalFinding[] = []

  // A guest that ran from the beginning has no start of its own. One that was restored under another VMID has one.
  if (neverStopped && events.length > 0) findings.push(missing('wasStopped', { name }, 'learn reset'))

  const isRunning = guest.status === 'running'
  if (startedWithout !== undefined && isRunning && !wasStartedWithout(startedWithout, events)) {
    findings.push(missing('startedTooEarly', { name }, `vm shutdown ${name}`, `vm start ${name}`))
  }

  if (survived.includes('shutdown') && !wasRecoveredAfter(['guest-shut-down', 'guest-killed'], events)) {
    findings.push(missing('noShutdown', { name }, `drill run ${node} kind:shutdown`))
  }
  if (survived.includes('crash') && !wasRecoveredAfter(['guest-lost-with-node'], events)) {
    findings.push(missing('noCrash', { name }, `drill run ${node} kind:power`))
  }
  return findings
}

function wasStartedWithout(node: string, events: readonly StudentClusterEvent[]): boolean {
  const lastStart = events.findLast((event) => event.kind === 'guest-started')
  const offlineNodes = lastStart?.offlineNodes ?? []
  return node === any ? offlineNodes.length > 0 : offlineNodes.includes(node)
}

/** Whether the guest has ended in one of these ways, and has then started elsewhere while its node was still away. */
function wasRecoveredAfter(
  ends: readonly StudentClusterEvent['kind'][],
  events: readonly StudentClusterEvent[],
): boolean {
  return events.some((end, index) => {
    const next = events[index + 1]
    return ends.includes(end.kind) && next?.kind === 'guest-started' && next.offlineNodes.includes(end.node)
  })
}
