/**
 * Tracks a cluster's guests for the monitor that detects hung guests (monitor.ts), along with the results of their
 * probes and guest agent checks. It is updated from the guest and task lists that the watcher already polls.
 *
 * Its main job is to prevent false alarms. A failed check (a "miss") is expected while a guest is locked, paused,
 * booting or running a task, and while its node, the node's storage or the cluster has a problem. All times are on
 * Proxmox's clock.
 */

import { isTestCopy } from '../../../cluster/guests/test-copy.ts'
import { judgeGuest } from '../../../core/evidence/guest-condition.ts'
import { isConsoleTask } from '../../../proxmox/calls/recent-tasks.ts'
import type { Task } from '../../../proxmox/port.ts'
import { getCachedSid } from '../cached-sid.ts'
import type { ClusterSnapshot, ListedGuest } from '../snapshot.ts'
import type { WatchState } from '../state.ts'
import {
  type GuestSignals,
  judgeSignal,
  type SignalKind,
  type SignalRecord,
  signalKinds,
  staleAfterMs,
} from './signals.ts'

export interface RosterRow {
  /** Identifies the guest, as in `vm:100`. */
  sid: string
  /** A copy of the guest's list entry, updated in place so that we don't keep a list of 10,000 guests in memory. */
  row: Pick<ListedGuest, 'vmid' | 'kind' | 'node' | 'uptime'>
  signals: GuestSignals
  isRunning: boolean
  /** Whether the guest can be checked: it is running on an online node and has no lock or active task. */
  isAskable: boolean
  /** When the guest's process started, or when a power task (such as a reset, resume or shutdown) last finished. */
  bootedAtMs: number
}

export interface Lists {
  resources: NonNullable<ClusterSnapshot['resources']>
  tasks: readonly Task[]
}

/**
 * The grace period after a boot. Misses aren't counted during this time unless the guest has already answered. A drill
 * waits for a restarted guest's probe for the same time.
 */
export const bootMs = 5 * 60_000

/** Matches the types of tasks that change a guest's power state, such as `qmreboot` or `vzstop`. */
const powerTask = /^(?:qm|vz)(?:start|stop|shutdown|reboot|reset|pause|suspend|resume|rollback)$/
/** The content types of storages that hold guest disks. */
const diskContents = ['images', 'rootdir']
const blockingCephProblems = ['ceph.unavailable', 'ceph.full']

export class GuestRoster {
  readonly members = new Map<string, RosterRow>()
  /** The saved results from an earlier process. They are assigned to guests on the first `update` and then dropped. */
  #stored: Record<string, GuestSignals>
  #troubledNodes: ReadonlySet<string> = new Set()

  constructor(stored: Record<string, GuestSignals>, nowMs: number) {
    this.#stored = stored

    // A guest may have recovered while nobody was checking it, so keep its misses only if it was recently confirmed as
    // silent.
    for (const record of Object.values(stored).flatMap(listRecords)) {
      if (judgeSignal(record, nowMs - staleAfterMs) !== 'silent') record.misses = undefined
    }
  }

  /**
   * Updates the roster from the latest lists: adds new guests, removes deleted ones and works out which can be checked.
   */
  update({ resources, tasks }: Lists, state: WatchState, nowMs: number): void {
    const busyGuests = new Set<string>()
    const poweredAtMsByVmid = new Map<string, number>()
    for (const { type, id, node, endtime } of tasks) {
      // An open console doesn't count as a task, because users open one precisely when a guest hangs.
      if (endtime === undefined && !isConsoleTask({ type })) busyGuests.add(`${node}/${id}`)
      if (endtime !== undefined && powerTask.test(type)) {
        poweredAtMsByVmid.set(id, Math.max(poweredAtMsByVmid.get(id) ?? 0, endtime * 1000))
      }
    }

    for (const row of resources.guests) {
      const member = this.#upsertMember(row, state, nowMs)
      member.isAskable = member.isRunning && !row.lock && !busyGuests.has(`${row.node}/${row.vmid}`)
      member.bootedAtMs = Math.max(member.bootedAtMs, poweredAtMsByVmid.get(String(row.vmid)) ?? 0)
      if (!member.isAskable) forgetPendingMisses(member.signals)
    }

    // Forget deleted guests, so that a new guest with the same VMID doesn't inherit their results.
    if (this.members.size > resources.guests.length) {
      const listed = new Set(resources.guests.map(getCachedSid))
      for (const sid of this.members.keys()) if (!listed.has(sid)) this.members.delete(sid)
    }
    this.#stored = {}
    this.#troubledNodes = findTroubledNodes(resources, state)
  }

  /** Creates or updates the roster entry for one listed guest, and returns it. */
  #upsertMember(row: ListedGuest, state: WatchState, nowMs: number): RosterRow {
    const sid = getCachedSid(row)
    const { node, name = sid } = row
    const condition = state.nodes[node]?.isOnline ? judgeGuest(row) : 'unknown'

    let member = this.members.get(sid)
    // The guest has (re)started if it wasn't running before or its uptime went down.
    const isNewProcess = !member?.isRunning || row.uptime < member.row.uptime
    if (!member) {
      const signals = this.#stored[sid] ?? { name, firstSeenAtMs: nowMs }
      const { vmid, kind, uptime } = row
      member = { sid, row: { vmid, kind, node, uptime }, signals, isRunning: false, isAskable: false, bootedAtMs: 0 }
      this.members.set(sid, member)
    }

    if (member.row.node !== node) member.row.node = node
    member.row.uptime = row.uptime
    // Skip the temporary copy made by a restore test. It has no network and is deleted whether or not it responds.
    member.isRunning = condition === 'works' && !isTestCopy({ tags: row.tags ?? [] })
    if (member.isRunning) {
      if (member.signals.name !== name) member.signals.name = name
      if (isNewProcess) member.bootedAtMs = nowMs - row.uptime * 1000
    } else if (condition !== 'unknown' && condition !== 'busy') {
      // A stopped, paused or frozen guest is neither silent nor responding, so invalidate its last results.
      for (const record of listRecords(member.signals)) Object.assign(record, { misses: undefined, readAtMs: 0 })
    }
    return member
  }

  /**
   * Returns whether a miss has a known cause: the guest can't be checked, is still booting, or may have lost its
   * storage.
   */
  isMissExpected({ row, signals, isAskable, bootedAtMs }: RosterRow, kind: SignalKind, nowMs: number): boolean {
    const isBooting = nowMs - bootedAtMs < bootMs && (signals[kind]?.answeredAtMs ?? 0) < bootedAtMs
    return !isAskable || isBooting || this.#troubledNodes.has(row.node)
  }
}

const listRecords = (signals: GuestSignals): SignalRecord[] => signalKinds.flatMap((kind) => signals[kind] ?? [])

/**
 * Resets the miss count of signals that aren't silent yet, since only consecutive misses count. A signal that is
 * already silent is left as it is, until it answers.
 */
export function forgetPendingMisses(signals: GuestSignals, kinds: readonly SignalKind[] = signalKinds): void {
  for (const kind of kinds) {
    if (judgeSignal(signals[kind], 0) === 'missing') signals[kind]!.misses = undefined
  }
}

/**
 * Returns the nodes whose guests may hang because of a storage problem, which is reported as a separate incident. If
 * Ceph is unavailable or full, that is every node.
 */
function findTroubledNodes({ storages }: Lists['resources'], state: WatchState): Set<string> {
  const isCephBlocked = Object.values(state.ceph ?? {}).some(({ kind }) => blockingCephProblems.includes(kind))
  if (isCephBlocked) return new Set(Object.keys(state.nodes))

  const lostStorages = storages.filter(({ storage, node, content = diskContents }) => {
    const holdsDisks = content.some((type) => diskContents.includes(type))
    return holdsDisks && state.storages[`${storage}/${node}`]?.isLossReported
  })
  return new Set(lostStorages.map(({ node }) => node))
}
