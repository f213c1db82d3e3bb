/** Judges how the state of a guest came about. */
import type { Guest } from '../../../proxmox/port.ts'
import type { StudentClusterEvent } from '../classroom/student.ts'
import type { LessonFacts } from '../lesson.ts'
import { type Finding, missing } from './finding.ts'
import { any, type CheckOf } from './schema.ts'

export function checkHistory(check: CheckOf<'guest'>, guest: Guest, { history }: LessonFacts): Finding[] {
  const { neverStopped, startedWithout, survived = [] } = check
  const { name, node } = guest
  const happenings = history.filter(({ vmid }) => vmid === guest.vmid)
  const findings: Finding[] = []

  // A guest that ran from the beginning has no start of its own. One that was restored under another VMID has one.
  if (neverStopped && happenings.length > 0) findings.push(missing('wasStopped', { name }, 'learn reset'))

  const isRunning = guest.status === 'running'
  if (startedWithout !== undefined && isRunning && !wasStartedWithout(startedWithout, happenings)) {
    findings.push(missing('startedTooEarly', { name }, `vm shutdown ${name}`, `vm start ${name}`))
  }

  if (survived.includes('shutdown') && !wasRecoveredAfter(['guest-shut-down', 'guest-killed'], happenings)) {
    findings.push(missing('noShutdown', { name }, `drill run ${node} kind:shutdown`))
  }
  if (survived.includes('crash') && !wasRecoveredAfter(['guest-lost-with-node'], happenings)) {
    findings.push(missing('noCrash', { name }, `drill run ${node} kind:power`))
  }
  return findings
}

function wasStartedWithout(node: string, happenings: readonly StudentClusterEvent[]): boolean {
  const lastStart = happenings.findLast((happening) => happening.kind === 'guest-started')
  const offlineNodes = lastStart?.offlineNodes ?? []
  return node === any ? offlineNodes.length > 0 : offlineNodes.includes(node)
}

/** Whether the guest has ended in one of these ways, and has then started elsewhere while its node was still away. */
function wasRecoveredAfter(
  ends: readonly StudentClusterEvent['kind'][],
  happenings: readonly StudentClusterEvent[],
): boolean {
  return happenings.some((end, index) => {
    const next = happenings[index + 1]
    return ends.includes(end.kind) && next?.kind === 'guest-started' && next.offlineNodes.includes(end.node)
  })
}
