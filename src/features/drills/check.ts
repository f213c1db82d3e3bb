import { type CephLoss, isLayoutUnknown } from '../../cluster/ceph/loss.ts'
import type { ClusterModel } from '../../cluster/ha/cluster-model.ts'
import { isUnsettled, judgeStop, type NodeStop } from '../../cluster/ha/node-stop.ts'
import type { Impact, LossKind, Prediction } from '../../cluster/ha/prediction/impact.ts'
import { isBlockedByHardware } from '../../cluster/ha/prediction/predict-guest.ts'
import type { DrillMeans } from '../../cluster/nodes/power-device.ts'
import { hasPowerDevice } from '../../cluster/nodes/power-device.ts'
import type { StorageCut } from '../../cluster/storage/storage-cut.ts'
import { fill } from '../../core/language.ts'
import type { Words } from '../../core/ports.ts'
import type { drillEn } from './texts.ts'

/** Each has a text for when it passes and one for when it does not, in `drills-en.ts`. */
export type CheckCode = keyof typeof drillEn.checks

/** One condition of a drill. A drill runs only if no check fails. */
export interface Check {
  code: CheckCode
  result: 'pass' | 'warn' | 'fail'
  /** The guests, tasks or storages that are in the way. */
  about: string
  /** The guests that must be accepted by name for the check to pass. */
  accept?: readonly string[]
}

/** What else goes on in the cluster, and where Quorum runs. */
export interface Surroundings {
  /** Proxmox tasks that a fault would break: backups, replications, migrations. */
  tasks: readonly string[]
  /** Jobs of Quorum that run. */
  jobs: readonly string[]
  /** Open incidents. */
  incidents: readonly string[]
  /** Which parts of Quorum run on the node. */
  lives: readonly string[]
  /** Quorum reaches the cluster only through this node. */
  isOnlyWay: boolean
}

interface CommonFacts extends Surroundings {
  site: ClusterModel
  cephLoss: CephLoss
  impact: Impact
  /** State of the node's HA service: `active`, `idle`, `old timestamp - dead?`. Undefined: HA does not know the node. */
  lrm: string | undefined
  /** HA runs guests on the node. */
  hasServices: boolean
  /** Guests not managed by HA that may go down too, by name or VMID. */
  accepted: readonly string[]
}

export interface NodeFaultFacts extends CommonFacts {
  kind: LossKind
  means: DrillMeans
  /** Proxmox has a Wake-on-LAN address for the node. It uses no other. */
  hasWakeAddress: boolean
  /** The drill tests that HA moves nothing. */
  expectsNothing: boolean
}

export interface StorageFaultFacts extends CommonFacts {
  cut: StorageCut
  means: Pick<DrillMeans, 'storage'>
}

const quorumObjections: NodeStop['objections'] = ['only-node', 'quorum-lost', 'quorum-unknown']
const movingOutcomes: readonly string[] = ['moves', 'migrates', 'relocates']

/** The checks before a node is shut down, rebooted, or loses its power or network. */
export function checkNodeFault(facts: NodeFaultFacts): Check[] {
  const { kind, site, impact, means, expectsNothing } = facts
  const { node, after, predictions } = impact
  const withoutHa = predictions.filter(({ code }) => code === 'not-ha' || code === 'not-ha-boots')
  const isMoving = predictions.some(({ outcome }) => movingOutcomes.includes(outcome))
  const stuck = predictions.filter(isBlockedByHardware)
  const unknown = predictions.filter(({ code }) => code === 'start-unknown')
  const blocking = predictions.filter(({ blocksShutdown }) => blocksShutdown)
  const replicated = predictions.filter(({ replica }) => replica)
  const withoutAcpi = site.guests.filter((guest) => guest.node === node && guest.running && guest.listens === false)
  // Without quorum or with HA disarmed nothing can move: those checks already say so.
  const isMoveImpossible = !after.quorate || site.disarmed
  const checks = [
    ...commonChecks(facts, judgeStop(site, facts.cephLoss, { node, kind })),
    ...(kind === 'migrate' ? [check('policy', 'fail', site.policy === 'migrate' ? [] : [site.policy])] : []),
    ...(isMoving || !(expectsNothing || isMoveImpossible) ? [check('moves-nothing', 'fail', !isMoving)] : []),
    checkAccepted('not-ha', withoutHa, facts.accepted),
    ...(kind === 'shutdown' || kind === 'reboot' ? [check('acpi', 'warn', nameGuests(withoutAcpi))] : []),
    check('drives', 'fail', nameGuests(stuck)),
    ...(unknown.length > 0 ? [check('read', 'fail', nameGuests(unknown))] : []),
    ...(replicated.length > 0 ? [check('replica', 'warn', nameGuests(replicated))] : []),
    check('memory', 'warn', nameGuests(predictions.filter(({ tight }) => tight))),
    ...placeChecks(facts),
    ...(kind === 'power' ? [check('means', 'fail', !means.power)] : []),
    ...(kind === 'network' ? [check('lab', 'fail', !means.network)] : []),
    ...(kind === 'reboot' ? [] : [checkRestore(facts)]),
    ...(after.quorate ? [check('master', 'warn', impact.isMaster)] : []),
  ]
  if (blocking.length > 0) checks.push(check('target', 'fail', nameGuests(blocking)))
  return checks
}

/** Only workers have the login of a power device, so the job tests it, right before the fault. */
function checkRestore({ means, hasWakeAddress }: NodeFaultFacts): Check {
  if (means.restore === 'wake') return check('wake', 'warn', !hasWakeAddress)
  if (hasPowerDevice(means)) return check('device', 'fail', false)
  return check('restore', 'warn', means.restore === 'person')
}

/**
 * The checks before a node loses a storage. Quorum is checked as if the whole node failed: a node whose disks hang may not
 * stay up.
 */
export function checkStorageFault(facts: StorageFaultFacts): Check[] {
  const { site, impact, cut, means } = facts
  const { node, predictions } = impact
  const hanging = predictions.filter(({ outcome }) => outcome === 'stalls')
  const withoutHa = hanging.filter(({ sid }) => !site.managed.some((one) => one.sid === sid))
  const checkStorage = (code: CheckCode, bad: 'warn' | 'fail', isBad: boolean) =>
    check(code, bad, isBad ? [cut.storage] : [])
  return [
    ...commonChecks(facts, judgeStop(site, facts.cephLoss, { node, kind: 'network' })),
    checkStorage('shared', 'fail', !cut.shared),
    checkStorage('reached', 'fail', cut.shared && !cut.reachedBy.includes(node)),
    checkStorage('used', 'fail', cut.shared && hanging.length === 0),
    check('read', 'fail', nameGuests(predictions.filter(({ outcome }) => outcome === 'unknown'))),
    checkAccepted('stalls', withoutHa, facts.accepted),
    check('goes-with', 'warn', cut.gone.slice(1)),
    checkStorage(
      'seen',
      'warn',
      cut.reachedBy.every((one) => one === node),
    ),
    ...placeChecks(facts),
    check('lab', 'fail', !means.storage),
  ]
}

function commonChecks(facts: CommonFacts, stop: NodeStop): Check[] {
  const { site, lrm, hasServices } = facts
  // A node in maintenance cannot be told from one that is shutting down.
  const isLrmNeeded = hasServices || lrm === 'maintenance'
  // A disarmed HA freezes all guests, and has a check of its own.
  const unsettled = site.managed.filter((one) => isUnsettled(one) && !(site.disarmed && one.state === 'freeze'))
  const keepsQuorum = !stop.objections.some((one) => quorumObjections.includes(one))
  return [
    check('quorum', 'fail', !keepsQuorum),
    // Without quorum a further failure changes nothing.
    ...(keepsQuorum ? [check('margin', 'warn', !stop.impact.after.margin)] : []),
    ...cephChecks(stop),
    check('armed', 'fail', site.disarmed),
    check('lrm', 'fail', isLrmNeeded && lrm !== 'active' ? [lrm ?? '?'] : []),
    check(
      'in-error',
      'fail',
      unsettled.map(({ sid }) => sid),
    ),
    check('busy', 'fail', facts.tasks),
    check('jobs', 'fail', facts.jobs),
    check('incidents', 'warn', facts.incidents),
  ]
}

function cephChecks({ cephLoss: loss, objections }: NodeStop): Check[] {
  if (loss.verdict === 'no-ceph') return []
  if (loss.verdict === 'unknown' || isLayoutUnknown(loss)) return [check('ceph-read', 'fail', true)]
  if (objections.includes('ceph-degraded') || loss.verdict === 'degraded') return [check('ceph-degraded', 'fail', true)]
  return [check('ceph-degraded', 'fail', false), check('ceph-copies', 'fail', objections.includes('ceph-unsafe'))]
}

/** Quorum must survive the fault, and see the cluster meanwhile. */
const placeChecks = ({ lives, isOnlyWay }: Surroundings): Check[] => [
  check('lives', 'fail', lives),
  check('only-way', 'fail', isOnlyWay),
]

/** `problems`: what is in the way, or just whether something is. */
function check(code: CheckCode, bad: 'warn' | 'fail', problems: readonly string[] | boolean): Check {
  if (typeof problems === 'boolean') return { code, result: problems ? bad : 'pass', about: '' }
  return { code, result: problems.length > 0 ? bad : 'pass', about: problems.join(', ') }
}

/** Fails until every guest is accepted by name. `accept` then lists all of them, so that it can be copied. */
function checkAccepted(code: CheckCode, guests: readonly Prediction[], accepted: readonly string[]): Check {
  const isAccepted = ({ sid, name }: Prediction) =>
    accepted.some((one) => [sid, sid.slice(sid.indexOf(':') + 1), name.toLowerCase()].includes(one.toLowerCase()))
  const missing = guests.filter((guest) => !isAccepted(guest))
  if (missing.length === 0) return check(code, 'fail', false)
  return { ...check(code, 'fail', nameGuests(missing)), accept: guests.map(({ name }) => name) }
}

const nameGuests = (guests: readonly { name: string; sid: string }[]) =>
  guests.map(({ name, sid }) => `${name} (${sid})`)

/** What a check found, and what to do first if it did not pass. */
export function describeCheck(
  { code, result, about, accept = [] }: Check,
  node: string,
  { checks, failedChecks }: Words['ha']['drill'],
): string {
  const text = fill((result === 'pass' ? checks : failedChecks)[code], { node, accept: accept.join(',') })
  return about === '' ? text : `${text} (${about})`
}
