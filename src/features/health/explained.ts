/**
 * Decides which findings of the background health checks not to post, because an incident or a job already reports
 * their cause. For example, a failed node also shows up as a Ceph monitor that is down and as a late replication.
 *
 * Incidents and jobs are passed in as `Disturbance`s with problem keys such as `node pve1`, and the table `rules` says
 * which of those can cause each kind of finding. A kind without a rule, such as a worn disk, is never held back.
 *
 * A held finding doesn't count as posted, so a later round posts it if it outlasts its cause. The `health` command
 * lists it either way.
 */
import { followsFromOutage } from '../../cluster/ceph/outage-checks.ts'
import { isCephType } from '../../cluster/storage/storage-types.ts'
import { cephGraceMs, findProblemKey } from '../watch/ceph/findings.ts'
import { type Finding, getSubjectOwner } from './check.ts'
import { ceph } from './checks/ceph.ts'
import { type Disturbance, workKeys } from './disturbances.ts'
import type { ListedFinding } from './report.ts'

/** How long a finding can outlast its cause, because Proxmox's lists lag behind. */
const settleMs = 60_000
/**
 * The longest that the cluster watcher takes to open an incident. Its wait for Ceph restarts when a node comes back.
 */
const watcherDelayMs = cephGraceMs + settleMs

/** Returns whether the disturbance could have caused the finding. */
type Rule = (disturbance: Disturbance, finding: Finding) => boolean

/**
 * Returns whether a problem key equals one of the prefixes or starts with it as whole words: `node` matches
 * `node pve1`.
 */
const hasProblem = ({ problemKeys }: Disturbance, ...prefixes: string[]): boolean =>
  problemKeys.some((key) => prefixes.some((prefix) => key === prefix || key.startsWith(`${prefix} `)))

function anyOf(...rules: Rule[]): Rule {
  return (disturbance, finding) => rules.some((rule) => rule(disturbance, finding))
}

function problem(...prefixes: string[]): Rule {
  return (disturbance) => hasProblem(disturbance, ...prefixes)
}

/** Restricts a rule to findings about a guest that the disturbance has affected. */
function ofAffectedGuest(rule: Rule): Rule {
  return (disturbance, finding) => disturbance.vmids.includes(getSubjectOwner(finding)) && rule(disturbance, finding)
}

// `unseen` means that the cluster couldn't be read at all.
const anyNodeLost = problem('node', 'boot', 'quorum', 'unseen')

/** Matches if the finding is about a node that was lost, or if the whole cluster was unavailable. */
const relatedNodeLost: Rule = (disturbance, { values }) => {
  const nodes = [values.node, values.target].filter((node) => node !== undefined)
  return hasProblem(disturbance, 'quorum', 'unseen', ...nodes.flatMap((node) => [`node ${node}`, `boot ${node}`]))
}

/** Matches if the guest was moved off a lost node, or if a job is working on it. */
const guestDisturbed = ofAffectedGuest(anyOf(anyNodeLost, problem(workKeys.guests)))

const cephDisturbed = anyOf(
  anyNodeLost,
  problem('ceph.unavailable', 'ceph.degraded', 'ceph.osd-down', 'ceph.mon-down', workKeys.cephSetup),
)

/** Matches a Ceph health check, whose code (such as `OSD_NEARFULL`) is the finding's subject. */
const explainsCephCheck: Rule = (disturbance, finding) => {
  const code = finding.subject
  if (hasProblem(disturbance, workKeys.cephSetup, findProblemKey(code) ?? `ceph.unhealthy ${code}`)) return true
  if (/^(?:OSD|POOL|PG)_\w*FULL$/.test(code)) return hasProblem(disturbance, 'ceph.full', 'ceph.full-soon')
  return followsFromOutage(code) && cephDisturbed(disturbance, finding)
}

/**
 * Matches the usage of a Ceph storage if Ceph is full or disturbed. It overstates pool usage while copies are missing.
 */
const explainsUsage: Rule = (disturbance, finding) => {
  if (!isCephType({ type: String(finding.values.type) })) return false
  return cephDisturbed(disturbance, finding) || hasProblem(disturbance, 'ceph.full', 'ceph.full-soon')
}

const relatedStorageLost: Rule = (disturbance, { values }) => hasProblem(disturbance, `storage ${values.storage}`)
const relatedLrmDead: Rule = (disturbance, { values }) => hasProblem(disturbance, `lrm ${values.node}`)
const relatedNodeUpdated: Rule = (disturbance, { values }) =>
  hasProblem(disturbance, `${workKeys.update} ${values.node}`)
/** Matches an incident about one of the guest's replication jobs, whose IDs have the form `100-0` for VM 100. */
const relatedReplicationFails: Rule = ({ problemKeys }, finding) =>
  problemKeys.some((key) => key.startsWith(`replication ${getSubjectOwner(finding)}-`))

/** While a node is down or being drained, HA would recover guests on different nodes than usual. */
const failoverChanged = anyOf(anyNodeLost, problem(workKeys.moves), guestDisturbed)

/** A guest that has moved to another node has left its local backups behind, and may no longer be in its backup job. */
const backupDisturbed = anyOf(guestDisturbed, relatedNodeLost, ofAffectedGuest(problem('backup')))

/**
 * Which disturbances can cause each kind of finding. Among the problem keys, `master` is a dead HA manager, `ha` is HA
 * being disarmed, `guest` is a guest that is stuck or failed in HA, and `margin` is a cluster that can't afford to lose
 * a node.
 */
const rules: readonly [kinds: readonly string[], rule: Rule][] = [
  [['ceph-warning', 'ceph-critical'], explainsCephCheck],
  [['storage-full', 'storage-full-soon', 'storage-filling', 'storage-nearly-full'], explainsUsage],
  [['storage-unreadable'], anyOf(relatedStorageLost, relatedNodeLost, problem('ceph.unavailable'))],
  [['ha-overfills', 'ha-local-disk'], failoverChanged],
  [['ha-blocked', 'ha-cannot-migrate'], anyOf(failoverChanged, problem('storage', 'ceph.unavailable'))],
  [['ha-pinned', 'ha-no-failover', 'bridge-missing'], guestDisturbed],
  [['ha-no-manager'], anyOf(anyNodeLost, problem('master'))],
  [['ha-dead-lrm', 'ha-lrm-stopped'], anyOf(relatedNodeLost, relatedLrmDead)],
  [['ha-crm-stopped'], anyOf(relatedNodeLost, problem('master'))],
  [['ha-disarmed'], problem('ha')],
  [['ha-error'], problem('guest')],
  [['scheduler-stopped', 'clock-apart', 'restore-test-copy-left'], relatedNodeLost],
  [['version-behind', 'reboot-pending'], relatedNodeUpdated],
  [['votes-too-few'], problem('qdevice', 'margin')],
  [['qdevice-disconnected', 'qdevice-node-disconnected', 'qdevice-ended'], problem('qdevice')],
  [
    ['replication-failed', 'replication-late'],
    anyOf(relatedNodeLost, ofAffectedGuest(anyNodeLost), relatedReplicationFails),
  ],
  [['backup-failed', 'backup-missing', 'backup-old'], backupDisturbed],
  [['backup-no-job', 'backup-only-local'], ofAffectedGuest(anyNodeLost)],
  [['backup-job-failed'], problem('backup')],
  [['lock-stale'], anyOf(guestDisturbed, relatedNodeLost, ofAffectedGuest(problem('backup', 'task')))],
  [['disk-unused', 'restore-test-overdue'], ofAffectedGuest(problem(workKeys.guests))],
  [['guest-silent', 'agent-silent'], ofAffectedGuest(problem('silent', 'agent-silent'))],
  [['probes-silent'], problem('probes')],
]

export const rulesByKind: ReadonlyMap<string, Rule> = new Map(
  rules.flatMap(([kinds, rule]) => kinds.map((kind) => [kind, rule] as const)),
)

export interface Circumstances {
  /** The recent incidents and jobs. */
  disturbances: readonly Disturbance[]
  /** The failures that this round of checks has seen itself, which may not have an incident yet. */
  seenFailures: Disturbance
}

/**
 * Returns whether a finding should be held back in this round, either because an incident is probably about to open for
 * its cause, or because a current or recent disturbance explains it.
 *
 * @param heldForMs The time since the finding was first held back.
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

  // A finding is still held for a while after its cause has ended. Wait longer for a Ceph problem that the watcher also
  // tracks, because it may yet get an incident of its own.
  const isWatchedInCeph = check === ceph && findProblemKey(finding.subject) !== undefined
  const outlastsCauseMs = isWatchedInCeph ? watcherDelayMs : settleMs
  return disturbances.some((disturbance) => disturbance.endedMsAgo < outlastsCauseMs && explains(disturbance, finding))
}
