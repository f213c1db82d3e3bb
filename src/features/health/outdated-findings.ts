/**
 * Leaves out of `status` the stored findings of which something newer is known.
 *
 * A report is as old as the last health check, while `status` reads HA and Ceph itself and the watcher sees a backup
 * succeed within seconds. A finding that no incident has followed stays, such as a failure from before Quorum was set up.
 */

import type { State } from '../../core/message.ts'
import { bestEffort } from '../../core/observed.ts'
import type { Incident, Incidents, Problem } from '../incidents/incidents.ts'
import { getSubjectOwner } from './check.ts'
import type { ListedFinding, Report } from './report.ts'

const maxIncidents = 200

/** `status` has lines of its own for these. */
const kindsReadByStatus = [
  'ha-no-manager',
  'ha-dead-lrm',
  'ha-disarmed',
  'ha-error',
  'ceph-warning',
  'ceph-critical',
  'storage-unreadable',
]

/** For each kind of finding: whether a problem of an incident is the same fault. incidents/effects.ts has the keys. */
const matchersByKind: Record<string, (problem: Problem, owner: string) => boolean> = {
  'backup-failed': ({ key }, vmid) => key === `backup vm:${vmid}` || key === `backup ct:${vmid}`,
  'backup-job-failed': ({ kind, byHand, node }, owner) => kind === 'backup.failed' && byHand === true && node === owner,
  'replication-failed': ({ key }, vmid) => key.startsWith(`replication ${vmid}-`),
  'qdevice-disconnected': ({ key }) => key === 'qdevice',
  'qdevice-node-disconnected': ({ key }) => key === 'qdevice',
  'qdevice-ended': ({ key }) => key === 'qdevice',
}

/** A quorum that can lose a node, with no fault of its QDevice, disproves these. */
const kindsOfVotes = ['votes-too-few', 'qdevice-disconnected', 'qdevice-node-disconnected', 'qdevice-ended']

interface Present {
  incidents: Pick<Incidents, 'list'>
  cluster: string
  /** The state of the line on quorum, which `status` has just read. */
  quorumState: State | undefined
}

export async function withoutOutdatedFindings(
  findings: readonly ListedFinding[],
  report: Report,
  { incidents, cluster, quorumState }: Present,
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

function hasEndedSince({ kind, finding }: ListedFinding, report: Report, incidents: readonly Incident[]): boolean {
  const isSameFault = matchersByKind[kind.id]
  if (!isSameFault) return false

  const owner = getSubjectOwner(finding)
  const matches = incidents.flatMap(({ problems, resolved }) =>
    problems.filter((problem) => isSameFault(problem, owner)).map((problem) => ({ ...problem, resolved })),
  )
  const isStillOpen = matches.some(({ over, resolved }) => over === undefined && resolved === undefined)
  if (isStillOpen) return false

  // An event is dated by the cluster's clock, and what a person did by ours.
  return matches.some(({ over, byHand, resolved }) => {
    if (byHand && resolved) return Date.parse(resolved.at) >= report.checkedAtMs
    return over !== undefined && Date.parse(over) >= report.seenAtSeconds * 1000
  })
}
