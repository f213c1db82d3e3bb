/**
 * Determines whether HA would restart a guest if its node failed, based on the entries of `/cluster/ha/status/current`.
 *
 * Being in the HA configuration isn't enough. The cluster must have quorum, the HA manager (CRM) must be running on one
 * node to make decisions, each node's local resource manager (LRM) must be running to execute them, and HA must be
 * armed. When these services die, Proxmox keeps listing their last states, and the only sign is in the status text:
 * `pve2 (old timestamp - dead?, Sun Nov 22 21:18:12 2026)`. A wrong clock gives the same text, so the client
 * checks it before we get the entries (see `src/proxmox/ha-clocks.ts`).
 *
 * Any state that we don't recognize results in the verdict `unknown`, never `protected`.
 */
import { type Reason, unobserved } from '../observed.ts'
import { type ClockOffsets, listClockOffsets } from './node-clocks.ts'

/** The fields that we use from an entry of the HA status. */
interface HaStatusEntry {
  type?: string
  node: string
  status?: string
  timestamp?: number
  /** How many seconds the clock that wrote `timestamp` is ahead of the others, if it was found to differ. */
  clockOffset?: number
  quorate?: boolean
  sid?: string
  /**
   * A guest's overall state. `crmState` is the state that the manager holds for it, and `requestState` the one that its
   * HA configuration asks for.
   */
  state?: string
  crmState?: string
  requestState?: string
  armedState?: string
}

interface UnknownVerdict {
  verdict: 'unknown'
  reason: Reason
}

/**
 * The state of the HA manager:
 *
 * - `idle`: HA has no guests, so it needs no manager.
 * - `missing`: no manager has picked up the guests. This is normal for a few seconds after the first guest is added,
 *   but a single reading can't distinguish that from a manager that fails to start.
 * - `offline`: the manager's node has left the cluster, and another node will take over.
 * - `silent`: the manager has stopped updating its status.
 */
export type ManagerVerdict = { verdict: 'active' | 'idle' | 'missing' | 'offline' | 'silent' } | UnknownVerdict

export type LrmVerdict = { verdict: 'alive' | 'dead' } | UnknownVerdict

/**
 * A reason why HA can't start or recover a guest. `not-found` means that HA still manages a guest that no longer
 * exists.
 */
export type HaGap = 'no-quorum' | 'error' | 'disarmed' | 'no-manager' | 'frozen' | 'dead-lrm' | 'not-found'

/** Whether HA protects a guest. `pending` means that a working manager will pick it up in its next round. */
export type Protection =
  { verdict: 'protected' | 'pending' | 'unmanaged' } | { verdict: 'unprotected'; gap: HaGap } | UnknownVerdict

export interface HaVerdict {
  manager: ManagerVerdict
  /** The LRMs by node name. Empty if HA has no guests, and omits nodes that have left the cluster. */
  lrms: ReadonlyMap<string, LrmVerdict>
  /** The guests by HA service ID, such as `vm:100`. */
  guests: ReadonlyMap<string, Protection>
  /** The wrong clocks. HA works on those nodes all the same. */
  clockOffsets: ClockOffsets
}

/** Proxmox considers an HA service dead after this many seconds without an update. */
export const silentAfterSeconds = 30

/**
 * Returns whether HA is moving a guest that is in this state. `request_start_balance` is the move to a better node that
 * HA can make before it starts a guest.
 */
export const isHaMoving = (state: string | undefined): boolean =>
  state === 'migrate' || state === 'relocate' || state === 'request_start_balance'

/**
 * Returns whether HA may start a guest that is in this state, should it be off. HA restarts a guest in the state
 * `started`, and a relocation stops the guest on one node to start it on another.
 */
export const mayHaStart = (state: string | undefined): boolean => state === 'started' || isHaMoving(state)

/** The states in which the manager is taking care of a guest. In `fence` and `recovery`, it is recovering the guest. */
const supervisedStates: ReadonlySet<string> = new Set([
  'started',
  'starting',
  'request_start',
  'request_start_balance',
  'stopped',
  'stopping',
  'request_stop',
  'disabled',
  'migrate',
  'relocate',
  'fence',
  'recovery',
])

const gapByState: ReadonlyMap<string, HaGap> = new Map([
  ['error', 'error'],
  ['clearing error flag', 'error'],
  ['freeze', 'frozen'],
  ['ignore', 'disarmed'],
  ['not found', 'not-found'],
])

const requestedStates = ['started', 'enabled', 'stopped', 'disabled']
/** Matches the statuses of an LRM that is running, such as `active` or `maintenance mode`. */
const liveLrmStatus =
  /^(?:active|idle|wait_for_agent_lock|maintenance|(?:maintenance|restart|reboot|shutdown|disarm) mode)$/
export const staleStatus = 'old timestamp - dead?'
export const driftStatus = 'detected time drift!'

export const isFamiliarHaState = (state: string): boolean =>
  supervisedStates.has(state) || gapByState.has(state) || ['queued', 'ignored', 'deleting'].includes(state)

/**
 * Evaluates the HA status, and returns a verdict for the manager, each LRM and each guest.
 * @param absentNodes the nodes that have left the cluster, whose HA services aren't expected to report
 */
export function judgeHa(entries: readonly HaStatusEntry[], absentNodes: readonly string[] = []): HaVerdict {
  const manager = judgeManager(entries, absentNodes)
  const lrmEntries = entries.some(isManaged) ? entries.filter(({ type }) => type === 'lrm') : []
  const lrms = new Map(
    lrmEntries.filter(({ node }) => !absentNodes.includes(node)).map((entry) => [entry.node, judgeLrm(entry)]),
  )

  const clusterProtection = judgeCluster(entries, manager)
  const guests = new Map<string, Protection>()
  for (const entry of entries) {
    if (entry.sid !== undefined) guests.set(entry.sid, judgeService(entry, clusterProtection, lrms.get(entry.node)))
  }
  return { manager, lrms, guests, clockOffsets: listClockOffsets(entries) }
}

/** Returns whether the entry looks dead or ahead of time, both of which a wrong clock can cause. */
export function hasDoubtfulTimestamp(entry: HaStatusEntry, entries: readonly HaStatusEntry[]): boolean {
  if (entry.timestamp === undefined) return false

  const status = parseStatus(entry)
  if (status === staleStatus || status === driftStatus) return true
  // Proxmox's label hides the age of an LRM in maintenance mode.
  if (entry.type === 'lrm') return !isLrmReporting(entry.node, entries)
  // Without guests, a manager that has stopped writing is labelled `idle`, and nothing depends on it.
  return status === 'active' && secondsSinceManagerUpdate(entries) > silentAfterSeconds
}

export const protectionOf = ({ guests }: HaVerdict, sid: string): Protection =>
  guests.get(sid) ?? { verdict: 'unmanaged' }

export const listDeadLrmNodes = ({ lrms }: HaVerdict): string[] =>
  [...lrms].filter(([, { verdict }]) => verdict === 'dead').map(([node]) => node)

export const hasGap = (protection: Protection | undefined, gap: HaGap): boolean =>
  protection?.verdict === 'unprotected' && protection.gap === gap

export function judgeManager(entries: readonly HaStatusEntry[], absentNodes: readonly string[] = []): ManagerVerdict {
  const master = entries.find(({ type }) => type === 'master')
  const hasGuests = entries.some(isManaged)
  if (!master) return { verdict: hasGuests ? 'missing' : 'idle' }

  const status = parseStatus(master)
  const isAbsent = absentNodes.includes(master.node)
  // An `idle` manager, or one whose status is out of date, isn't making decisions. That is fine if HA has no guests.
  const isStale = status === staleStatus || status === 'idle' || secondsSinceManagerUpdate(entries) > silentAfterSeconds
  if (status === 'active' && !isStale && !isAbsent) return { verdict: 'active' }
  if (!hasGuests) return { verdict: 'idle' }
  if (isAbsent) return { verdict: 'offline' }
  if (!isStale) return toUnknownVerdict(status)

  // An idle manager keeps its old timestamp until it wakes up for a new guest, so it isn't `silent` if all guests are
  // new.
  const areAllQueued = entries.every((entry) => !isManaged(entry) || entry.state === 'queued')
  return { verdict: areAllQueued ? 'missing' : 'silent' }
}

/** Returns whether the manager's status is up to date. Unlike `judgeManager`, this ignores whether HA has guests. */
export const isManagerReporting = (entries: readonly HaStatusEntry[] = []): boolean =>
  entries.some((entry) => entry.type === 'master' && ['active', 'idle'].includes(parseStatus(entry)))

export function judgeLrm(entry: HaStatusEntry): LrmVerdict {
  const status = parseStatus(entry)
  if (status === staleStatus || status === 'lost_agent_lock') return { verdict: 'dead' }
  return liveLrmStatus.test(status) ? { verdict: 'alive' } : toUnknownVerdict(status)
}

/**
 * Returns whether the node's LRM has written its status about as recently as the manager. Unlike `judgeLrm`, this also
 * notices a dead LRM in maintenance mode, whose label doesn't change.
 */
export function isLrmReporting(node: string, entries: readonly HaStatusEntry[]): boolean {
  const lrm = entries.find((entry) => entry.type === 'lrm' && entry.node === node)
  const master = entries.find(({ type }) => type === 'master')
  if (lrm?.timestamp === undefined || parseStatus(lrm) === staleStatus) return false
  return toClusterTime(master ?? lrm) - toClusterTime(lrm) <= silentAfterSeconds
}

/**
 * Returns the seconds since the manager last updated its status, using the newest LRM timestamp as the current time.
 */
export function secondsSinceManagerUpdate(entries: readonly HaStatusEntry[]): number {
  const lrms = entries.filter(({ type, status }) => type === 'lrm' && !status?.includes('time drift'))
  const now = Math.max(0, ...lrms.map(toClusterTime))

  const master = entries.find(({ type }) => type === 'master')
  return master?.timestamp === undefined ? 0 : Math.max(0, now - toClusterTime(master))
}

const toClusterTime = ({ timestamp = 0, clockOffset = 0 }: HaStatusEntry): number => timestamp - clockOffset

/** Checks the conditions that apply to all guests. Proxmox releases that can't disarm HA have no `fencing` entry. */
function judgeCluster(entries: readonly HaStatusEntry[], manager: ManagerVerdict): Protection {
  if (entries.some(({ type, quorate }) => type === 'quorum' && !quorate)) return unprotected('no-quorum')

  const armedState = entries.find(({ type }) => type === 'fencing')?.armedState ?? 'armed'
  if (armedState === 'disarmed' || armedState === 'disarming') return unprotected('disarmed')
  if (manager.verdict === 'missing' || manager.verdict === 'silent') return unprotected('no-manager')
  if (manager.verdict === 'unknown') return manager

  // Accept `standby`, which only means that the manager isn't active. That was already checked above.
  return armedState === 'armed' || armedState === 'standby' ? { verdict: 'protected' } : toUnknownVerdict(armedState)
}

/** Determines one guest's protection from its own HA state, the cluster's protection and its node's LRM. */
function judgeService(entry: HaStatusEntry, clusterProtection: Protection, lrm: LrmVerdict | undefined): Protection {
  if (!isManaged(entry)) return { verdict: 'unmanaged' }

  const { state = '', crmState = state, requestState = 'started' } = entry
  const unfamiliarState = [state, crmState].find((candidate) => !isFamiliarHaState(candidate))
  if (unfamiliarState !== undefined) return toUnknownVerdict(unfamiliarState)
  if (!requestedStates.includes(requestState)) return toUnknownVerdict(requestState)

  // Report the guest's own error first, then problems of the whole cluster, and only then those of its state or node.
  if (crmState === 'error') return unprotected('error')
  if (clusterProtection.verdict !== 'protected') return clusterProtection

  const gap = gapByState.get(state)
  if (gap !== undefined) return unprotected(gap)
  if (lrm?.verdict === 'dead') return unprotected('dead-lrm')
  if (lrm?.verdict === 'unknown') return lrm
  return { verdict: state === 'queued' ? 'pending' : 'protected' }
}

const isManaged = ({ type, state, requestState }: HaStatusEntry): boolean =>
  type === 'service' && requestState !== 'ignored' && state !== 'deleting'

const unprotected = (gap: HaGap): Protection => ({ verdict: 'unprotected', gap })

/** Extracts the status from an entry's text, such as `active` from `pve1 (active, Sun Nov 22 21:18:12 2026)`. */
const parseStatus = ({ status = '' }: HaStatusEntry): string => /\(([^,)]*)/.exec(status)?.[1] ?? status

/** Returns the `unknown` verdict for a status that is either one of Proxmox's error messages or unfamiliar to us. */
function toUnknownVerdict(status: string): UnknownVerdict {
  const isErrorMessage = status === driftStatus || status === 'unable to read lrm status'
  return { verdict: 'unknown', reason: unobserved(isErrorMessage ? 'error' : 'unfamiliar', status).reason }
}
