/**
 * Checks a lesson's goals about how a guest got into its current state, which the state alone can't tell us.
 *
 * For example, a VM on pve2 may have been migrated live, stopped and started there, or recovered by HA after a crash.
 * To tell these apart, the student's simulated cluster logs each start and stop, along with the nodes that were offline
 * at each start. These checks read that log.
 */
import type { Guest } from '../../../proxmox/port.ts'
import type { StudentClusterEvent } from '../classroom/student.ts'
import type { LessonFacts } from '../lesson.ts'
import { type GoalFinding, missing } from './finding.ts'
import { anyValue, type CheckOf } from './schema.ts'

/**
 * Returns a finding for each of these goals that the lesson sets and the guest doesn't meet:
 *
 * - `neverStopped`: the guest has run without interruption,
 * - `startedWithout`: it was last started while the given node was offline,
 * - `survived`: it was started elsewhere after its node was shut down or crashed.
 */
export function checkHistory(check: CheckOf<'guest'>, guest: Guest, { history }: LessonFacts): GoalFinding[] {
  const { neverStopped, startedWithout, survived = [] } = check
  const { name, node } = guest
  const events = history.filter(({ vmid }) => vmid === guest.vmid)
  const findings: GoalFinding[] = []

  // A guest that has run since the lesson began has no events. Even a lone start event means an interruption, for
  // example because the guest was restored under another VMID.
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

/** Returns whether `node` (or any node, for `any`) was offline when the guest was last started. */
function wasStartedWithout(node: string, events: readonly StudentClusterEvent[]): boolean {
  const lastStart = events.findLast((event) => event.kind === 'guest-started')
  const offlineNodes = lastStart?.offlineNodes ?? []
  return node === anyValue ? offlineNodes.length > 0 : offlineNodes.includes(node)
}

/** Returns whether the guest stopped in one of these ways and then started elsewhere while its node was offline. */
function wasRecoveredAfter(
  stopKinds: readonly StudentClusterEvent['kind'][],
  events: readonly StudentClusterEvent[],
): boolean {
  return events.some((event, index) => {
    const next = events[index + 1]
    return stopKinds.includes(event.kind) && next?.kind === 'guest-started' && next.offlineNodes.includes(event.node)
  })
}
