/**
 * Filters outdated findings out of the health line of the `status` command.
 *
 * That line comes from the report of the last health check, but we often know something newer: `status` reads HA and
 * Ceph itself, and the cluster watcher sees a backup succeed within seconds and closes its incident. A finding that
 * never had an incident is kept, such as a failure from before Quorum was installed.
 */

import type { State } from '../../core/message.ts'
import { bestEffort } from '../../core/observed.ts'
import type { Incident, Incidents, Problem } from '../incidents/incidents.ts'
import { getSubjectOwner } from './check.ts'
import type { ListedFinding, Report } from './report.ts'

const maxIncidents = 200

/** `status` reads these itself and shows them on separate lines. */
const kindsReadByStatus = [
  'ha-no-manager',
  'ha-dead-lrm',
  'ha-disarmed',
  'ha-error',
  'ceph-warning',
  'ceph-critical',
  'storage-unreadable',
]

/**
 * For each kind of finding, tests whether an incident's problem is the same fault. `owner` is the VMID or node that the
 * finding is about. The problem keys are defined in `incidents/effects.ts`.
 */
const matchersByKind: Record<string, (problem: Problem, owner: string) => boolean> = {
  'backup-failed': ({ key }, vmid) => key === `backup vm:${vmid}` || key === `backup ct:${vmid}`,
  'backup-job-failed': ({ kind, byHand, node }, owner) => kind === 'backup.failed' && byHand === true && node === owner,
  'replication-failed': ({ key }, vmid) => key.startsWith(`replication ${vmid}-`),
  'qdevice-disconnected': ({ key }) => key === 'qdevice',
  'qdevice-node-disconnected': ({ key }) => key === 'qdevice',
  'qdevice-ended': ({ key }) => key === 'qdevice',
}

/**
 * These findings are outdated if the quorum is `ok`: it can survive the loss of a node, and its QDevice has no fault.
 */
const kindsOfVotes = ['votes-too-few', 'qdevice-disconnected', 'qdevice-node-disconnected', 'qdevice-ended']

interface CurrentState {
  incidents: Pick<Incidents, 'list'>
  cluster: string
  /** The state of the quorum line, which `status` has just read. */
  quorumState: State | undefined
}

export async function withoutOutdatedFindings(
  findings: readonly ListedFinding[],
  report: Report,
  { incidents, cluster, quorumState }: CurrentState,
): Promise<ListedFinding[]> {
  const outdatedKinds = quorumState === 'ok' ? [...kindsReadByStatus, ...kindsOfVotes] : kindsReadByStatus
  const stored = findings.filter(({ kind }) => !outdatedKinds.includes(kind.id))
  if (!stored.some(({ kind }) => kind.id in matchersByKind)) return stored

  const recent = await bestEffort(
    incidents.list({ cluster, limit: maxIncidents }),
    'the findings stay, with their date',
    [],
  )
  return stored.filter((listed) => !hasEndedSince(listed, report, recent))
}

/** Returns whether an incident shows that the finding's fault has ended since the report, and none has it open. */
function hasEndedSince({ kind, finding }: ListedFinding, report: Report, incidents: readonly Incident[]): boolean {
  const isSameFault = matchersByKind[kind.id]
  if (!isSameFault) return false

  const owner = getSubjectOwner(finding)
  const matches = incidents.flatMap(({ problems, resolved }) =>
    problems.filter((problem) => isSameFault(problem, owner)).map((problem) => ({ ...problem, resolved })),
  )
  const isStillOpen = matches.some(({ over, resolved }) => over === undefined && resolved === undefined)
  if (isStillOpen) return false

  // `over` is when an event ended the problem, on the cluster's clock. A `byHand` problem is resolved by a user
  // instead, and that time is on our clock.
  return matches.some(({ over, byHand, resolved }) => {
    if (byHand && resolved) return Date.parse(resolved.at) >= report.checkedAtMs
    return over !== undefined && Date.parse(over) >= report.seenAtSeconds * 1000
  })
}
