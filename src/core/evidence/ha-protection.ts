/**
 * Decides whether HA, Proxmox's high availability, would restart a guest whose node fails. It reads the entries of
 * `/cluster/ha/status/current`.
 *
 * An entry in HA's configuration protects nothing by itself. The cluster needs quorum (a majority of its votes), one
 * node's manager (CRM) must decide, the local resource manager (LRM) of each node must carry that out, and HA must be
 * armed. When these services end, Proxmox goes on listing their last states, and only a word in a text shows it:
 * `pve2 (old timestamp - dead?, Sun Nov 22 21:18:12 2026)`.
 *
 * A state that is not listed here gives the verdict `unknown`, never `protected`.
 */
import { type Reason, unobserved } from '../observed.ts'

/** An entry of the HA status fits as it is. */
interface Entry {
  type?: string
  node: string
  status?: string
  timestamp?: number
  quorate?: boolean
  sid?: string
  state?: string
  crmState?: string
  requestState?: string
  armedState?: string
}

interface Unknown {
  verdict: 'unknown'
  reason: Reason
}

/**
 * `idle`: HA has no guests, and needs no manager. `missing`: none has taken up the guests. That is normal for some seconds after
 * the first guest is added, but one reading cannot tell it from a manager that fails to start. `offline`: its node has left the
 * cluster, and another takes over.
 */
export type ManagerVerdict = { verdict: 'active' | 'idle' | 'missing' | 'offline' | 'silent' } | Unknown

export type LrmVerdict = { verdict: 'alive' | 'dead' } | Unknown

/** What keeps HA from starting or recovering a guest. */
export type HaGap = 'no-quorum' | 'error' | 'disarmed' | 'no-manager' | 'frozen' | 'dead-lrm' | 'not-found'

/** `pending`: a working manager picks it up in its next round. */
export type Protection =
  | { verdict: 'protected' | 'pending' | 'unmanaged' }
  | { verdict: 'unprotected'; gap: HaGap }
  | Unknown

export interface HaVerdict {
  manager: ManagerVerdict
  /** By node. It is empty while HA has no guests, and lacks the nodes that have left the cluster. */
  lrms: ReadonlyMap<string, LrmVerdict>
  /** By the guest's id in HA, such as `vm:100`. */
  guests: ReadonlyMap<string, Protection>
}

/** Proxmox calls an HA service dead after this many seconds without an update. */
export const silentAfterSeconds = 30

/** The states in which the manager looks after a guest. In `fence` and `recovery` it is recovering it. */
const attendedStates: ReadonlySet<string> = new Set([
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
const livingLrmWord =
  /^(?:active|idle|wait_for_agent_lock|maintenance|(?:maintenance|restart|reboot|shutdown|disarm) mode)$/
const staleWord = 'old timestamp - dead?'

export const isFamiliarHaState = (state: string): boolean =>
  attendedStates.has(state) || gapByState.has(state) || ['queued', 'ignored', 'deleting'].includes(state)

/** @param absentNodes the nodes that have left the cluster, whose HA services are expected to be silent */
export function judgeHa(entries: readonly Entry[], absentNodes: readonly string[] = []): HaVerdict {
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
  return { manager, lrms, guests }
}

export const protectionOf = ({ guests }: HaVerdict, sid: string): Protection =>
  guests.get(sid) ?? { verdict: 'unmanaged' }

export const listDeadLrmNodes = ({ lrms }: HaVerdict): string[] =>
  [...lrms].filter(([, { verdict }]) => verdict === 'dead').map(([node]) => node)

export const hasGap = (protection: Protection | undefined, gap: HaGap): boolean =>
  protection?.verdict === 'unprotected' && protection.gap === gap

export function judgeManager(entries: readonly Entry[], absentNodes: readonly string[] = []): ManagerVerdict {
  const master = entries.find(({ type }) => type === 'master')
  const hasGuests = entries.some(isManaged)
  if (!master) return { verdict: hasGuests ? 'missing' : 'idle' }

  const word = readWord(master)
  const isAbsent = absentNodes.includes(master.node)
  const isStale = word === staleWord || word === 'idle' || secondsSinceManagerUpdate(entries) > silentAfterSeconds
  if (word === 'active' && !isStale && !isAbsent) return { verdict: 'active' }
  if (!hasGuests) return { verdict: 'idle' }
  if (isAbsent) return { verdict: 'offline' }
  if (!isStale) return unknownWord(word)

  // A manager that went idle keeps its old timestamp until it wakes up for a new guest.
  const areAllQueued = entries.every((entry) => !isManaged(entry) || entry.state === 'queued')
  return { verdict: areAllQueued ? 'missing' : 'silent' }
}

/** Whether the manager's status is current. Unlike its verdict, this does not depend on whether HA has guests. */
export const isManagerReporting = (entries: readonly Entry[] = []): boolean =>
  entries.some((entry) => entry.type === 'master' && ['active', 'idle'].includes(readWord(entry)))

export function judgeLrm(entry: Entry): LrmVerdict {
  const word = readWord(entry)
  if (word === staleWord || word === 'lost_agent_lock') return { verdict: 'dead' }
  return livingLrmWord.test(word) ? { verdict: 'alive' } : unknownWord(word)
}

/** The seconds since the manager last updated its status, by the clock of the LRMs. */
export function secondsSinceManagerUpdate(entries: readonly Entry[]): number {
  const lrms = entries.filter(({ type, status }) => type === 'lrm' && !status?.includes('time drift'))
  const now = Math.max(0, ...lrms.map(({ timestamp }) => timestamp ?? 0))

  const updatedAt = entries.find(({ type }) => type === 'master')?.timestamp ?? now
  return Math.max(0, now - updatedAt)
}

/** What holds for all guests. Releases that cannot disarm HA have no entry for fencing. */
function judgeCluster(entries: readonly Entry[], manager: ManagerVerdict): Protection {
  if (entries.some(({ type, quorate }) => type === 'quorum' && !quorate)) return unprotected('no-quorum')

  const armedState = entries.find(({ type }) => type === 'fencing')?.armedState ?? 'armed'
  if (armedState === 'disarmed' || armedState === 'disarming') return unprotected('disarmed')
  if (manager.verdict === 'missing' || manager.verdict === 'silent') return unprotected('no-manager')
  if (manager.verdict === 'unknown') return manager

  // `standby` only repeats that the manager is not active.
  return armedState === 'armed' || armedState === 'standby' ? { verdict: 'protected' } : unknownWord(armedState)
}

function judgeService(entry: Entry, clusterProtection: Protection, lrm: LrmVerdict | undefined): Protection {
  if (!isManaged(entry)) return { verdict: 'unmanaged' }

  const { state = '', crmState = state, requestState = 'started' } = entry
  const unfamiliarState = [state, crmState].find((word) => !isFamiliarHaState(word))
  if (unfamiliarState !== undefined) return unknownWord(unfamiliarState)
  if (!requestedStates.includes(requestState)) return unknownWord(requestState)

  if (crmState === 'error') return unprotected('error')
  if (clusterProtection.verdict !== 'protected') return clusterProtection

  const gap = gapByState.get(state)
  if (gap !== undefined) return unprotected(gap)
  if (lrm?.verdict === 'dead') return unprotected('dead-lrm')
  if (lrm?.verdict === 'unknown') return lrm
  return { verdict: state === 'queued' ? 'pending' : 'protected' }
}

const isManaged = ({ type, state, requestState }: Entry): boolean =>
  type === 'service' && requestState !== 'ignored' && state !== 'deleting'

const unprotected = (gap: HaGap): Protection => ({ verdict: 'unprotected', gap })

/** Reads `active` from `pve1 (active, Sun Nov 22 21:18:12 2026)`. */
const readWord = ({ status = '' }: Entry): string => /\(([^,)]*)/.exec(status)?.[1] ?? status

function unknownWord(word: string): Unknown {
  const isComplaint = word === 'detected time drift!' || word === 'unable to read lrm status'
  return { verdict: 'unknown', reason: unobserved(isComplaint ? 'error' : 'unfamiliar', word).reason }
}
