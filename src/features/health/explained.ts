/**
 * Decides which findings of a background round are held back, because an incident or a job already tells of their
 * cause. For example, a lost node also shows as a Ceph monitor that is down and as a replication that is late.
 *
 * A held finding does not count as posted, so a later round posts it if it outlasts its cause. The typed command
 * `health` lists it in any case. A kind of finding without a rule, such as a worn disk, is never held.
 */
import { followsFromOutage } from '../../cluster/ceph/outage-checks.ts'
import { isCephType } from '../../cluster/storage/storage-types.ts'
import { cephGraceMs, findProblemKey } from '../watch/ceph/findings.ts'
import { type Finding, getSubjectOwner } from './check.ts'
import { ceph } from './checks/ceph.ts'
import { type Disturbance, workKeys } from './disturbances.ts'
import type { ListedFinding } from './report.ts'

/** Proxmox's lists lag behind, so a finding can outlast its cause by this long. */
const settleMs = 60_000
/** By then the watcher has opened an incident, if it is going to. Its wait for Ceph restarts when a node returns. */
const watcherDelayMs = cephGraceMs + settleMs

/** Returns whether the disturbance can have caused the finding. */
type Rule = (disturbance: Disturbance, finding: Finding) => boolean

/** Matches a problem by its key or the first words of its key: `node` matches `node pve1`. */
const hasProblem = ({ problemKeys }: Disturbance, ...beginnings: string[]): boolean =>
  problemKeys.some((key) => beginnings.some((beginning) => key === beginning || key.startsWith(`${beginning} `)))

function anyOf(...rules: Rule[]): Rule {
  return (disturbance, finding) => rules.some((rule) => rule(disturbance, finding))
}

function problem(...beginnings: string[]): Rule {
  return (disturbance) => hasProblem(disturbance, ...beginnings)
}

/** Limits a rule to the findings about a guest that the disturbance has affected. */
function ofAffectedGuest(rule: Rule): Rule {
  return (disturbance, finding) => disturbance.vmids.includes(getSubjectOwner(finding)) && rule(disturbance, finding)
}

const anyNodeLost = problem('node', 'boot', 'quorum', 'unseen')

/** Matches if the finding is about a node that was lost. */
const ownNodeLost: Rule = (disturbance, { values }) => {
  const nodes = [values.node, values.target].filter((node) => node !== undefined)
  return hasProblem(disturbance, 'quorum', 'unseen', ...nodes.flatMap((node) => [`node ${node}`, `boot ${node}`]))
}

/** Matches if the guest was moved off a lost node, or if a job is working on it. */
const guestDisturbed = ofAffectedGuest(anyOf(anyNodeLost, problem(workKeys.guests)))

const cephDisturbed = anyOf(
  anyNodeLost,
  problem('ceph.unavailable', 'ceph.degraded', 'ceph.osd-down', 'ceph.mon-down', workKeys.cephSetup),
)

const explainsCephCheck: Rule = (disturbance, finding) => {
  const code = finding.subject
  if (hasProblem(disturbance, workKeys.cephSetup, findProblemKey(code) ?? `ceph.unhealthy ${code}`)) return true
  if (/^(?:OSD|POOL|PG)_\w*FULL$/.test(code)) return hasProblem(disturbance, 'ceph.full', 'ceph.full-soon')
  return followsFromOutage(code) && cephDisturbed(disturbance, finding)
}

/** Ceph overstates the usage of its pools while copies are missing. */
const explainsUsage: Rule = (disturbance, finding) => {
  if (!isCephType({ type: String(finding.values.type) })) return false
  return cephDisturbed(disturbance, finding) || hasProblem(disturbance, 'ceph.full', 'ceph.full-soon')
}

const ownStorageLost: Rule = (disturbance, { values }) => hasProblem(disturbance, `storage ${values.storage}`)
const ownLrmDead: Rule = (disturbance, { values }) => hasProblem(disturbance, `lrm ${values.node}`)
const ownNodeUpdated: Rule = (disturbance, { values }) => hasProblem(disturbance, `${workKeys.update} ${values.node}`)
const ownReplicationFails: Rule = ({ problemKeys }, finding) =>
  problemKeys.some((key) => key.startsWith(`replication ${getSubjectOwner(finding)}-`))

/** While a node is away or being emptied, HA would recover guests on other nodes than usual. */
const failoverChanged = anyOf(anyNodeLost, problem(workKeys.moves), guestDisturbed)

/** A guest on another node has left its local backups behind, and may have left its backup job. */
const backupDisturbed = anyOf(guestDisturbed, ownNodeLost, ofAffectedGuest(problem('backup')))

const rules: readonly [kinds: readonly string[], rule: Rule][] = [
  [['ceph-warning', 'ceph-critical'], explainsCephCheck],
  [['storage-full', 'storage-full-soon', 'storage-filling', 'storage-nearly-full'], explainsUsage],
  [['storage-unreadable'], anyOf(ownStorageLost, ownNodeLost, problem('ceph.unavailable'))],
  [['ha-overfills', 'ha-local-disk'], failoverChanged],
  [['ha-blocked'], anyOf(failoverChanged, problem('storage', 'ceph.unavailable'))],
  [['ha-pinned', 'ha-no-failover', 'bridge-missing'], guestDisturbed],
  [['ha-no-manager'], anyOf(anyNodeLost, problem('master'))],
  [['ha-dead-lrm', 'ha-lrm-stopped'], anyOf(ownNodeLost, ownLrmDead)],
  [['ha-crm-stopped'], anyOf(ownNodeLost, problem('master'))],
  [['ha-disarmed'], problem('ha')],
  [['ha-error'], problem('guest')],
  [['scheduler-stopped', 'clock-apart', 'restore-test-copy-left'], ownNodeLost],
  [['version-behind', 'reboot-pending'], ownNodeUpdated],
  [['votes-too-few'], problem('qdevice', 'margin')],
  [['qdevice-disconnected', 'qdevice-node-disconnected', 'qdevice-ended'], problem('qdevice')],
  [['replication-failed', 'replication-late'], anyOf(ownNodeLost, ofAffectedGuest(anyNodeLost), ownReplicationFails)],
  [['backup-failed', 'backup-missing', 'backup-old'], backupDisturbed],
  [['backup-no-job', 'backup-only-local'], ofAffectedGuest(anyNodeLost)],
  [['backup-job-failed'], problem('backup')],
  [['lock-stale'], anyOf(guestDisturbed, ownNodeLost, ofAffectedGuest(problem('backup', 'task')))],
  [['disk-unused', 'restore-test-overdue'], ofAffectedGuest(problem(workKeys.guests))],
  [['guest-silent', 'agent-silent'], ofAffectedGuest(problem('silent', 'agent-silent'))],
  [['probes-silent'], problem('probes')],
]

export const rulesByKind: ReadonlyMap<string, Rule> = new Map(
  rules.flatMap(([kinds, rule]) => kinds.map((kind) => [kind, rule] as const)),
)

export interface Circumstances {
  /** Incidents and jobs. */
  disturbances: readonly Disturbance[]
  /** The failures that the round has seen itself. They may have no incident yet. */
  seenFailures: Disturbance
}

/**
 * Returns whether a finding is to be held back in this round.
 * @param heldForMs the time since a round first held it back
 */
export function isExplained(
  { kind, check, finding }: ListedFinding,
  { disturbances, seenFailures }: Circumstances,
  heldForMs: number,
): boolean {
  const explains = rulesByKind.get(kind.id)
  if (!explains) return false

  const mayGetIncident = heldForMs < watcherDelayMs && explains(seenFailures, finding)
  if (mayGetIncident) return true

  const isWatchedInCeph = check === ceph && findProblemKey(finding.subject) !== undefined
  const outlastsCauseMs = isWatchedInCeph ? watcherDelayMs : settleMs
  return disturbances.some((disturbance) => disturbance.endedMsAgo < outlastsCauseMs && explains(disturbance, finding))
}
