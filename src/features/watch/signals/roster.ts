/**
 * The guests of a cluster with their signals, kept up to date from the lists that the watcher reads anyway.
 *
 * It knows when a guest is expected not to answer: while it is locked, paused or has a task, while it boots, and while
 * its node, the node's storage or the cluster has a problem of its own. All times are on Proxmox's clock.
 */

import { isTestCopy } from '../../../cluster/backups/test-copy.ts'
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
  sid: string
  /** A copy that is updated in place, so that no list of 10,000 guests stays in memory. */
  row: Pick<ListedGuest, 'vmid' | 'kind' | 'node' | 'uptime'>
  signals: GuestSignals
  isRunning: boolean
  /** It runs on a node that is online, without a lock or a task. */
  isAskable: boolean
  /** When its process began, or a task last reset, resumed or tried to stop it. */
  bootedAtMs: number
}

export interface Lists {
  resources: NonNullable<ClusterSnapshot['resources']>
  tasks: readonly Task[]
}

/** The misses of a guest that has not answered since its start do not count for this long. */
const bootMs = 5 * 60_000

const powerTask = /^(?:qm|vz)(?:start|stop|shutdown|reboot|reset|pause|suspend|resume|rollback)$/
const diskContents = ['images', 'rootdir']
const blockingCephProblems = ['ceph.unavailable', 'ceph.full']

export class GuestRoster {
  readonly members = new Map<string, RosterRow>()
  /** The stored signals of guests that no list has shown to this process yet. */
  #stored: Record<string, GuestSignals>
  #troubledNodes: ReadonlySet<string> = new Set()

  constructor(stored: Record<string, GuestSignals>, nowMs: number) {
    this.#stored = stored

    // A guest may have answered while nobody asked it, so only a silence that was confirmed lately goes on.
    for (const record of Object.values(stored).flatMap(listRecords)) {
      if (judgeSignal(record, nowMs - staleAfterMs) !== 'silent') record.misses = undefined
    }
  }

  update({ resources, tasks }: Lists, state: WatchState, nowMs: number): void {
    const busy = new Set<string>()
    const poweredAtMsByVmid = new Map<string, number>()
    for (const { type, id, node, endtime } of tasks) {
      // People open a console just when a guest hangs.
      if (endtime === undefined && !isConsoleTask({ type })) busy.add(`${node}/${id}`)
      if (endtime !== undefined && powerTask.test(type)) {
        poweredAtMsByVmid.set(id, Math.max(poweredAtMsByVmid.get(id) ?? 0, endtime * 1000))
      }
    }

    for (const row of resources.guests) {
      const member = this.#follow(row, state, nowMs)
      member.isAskable = member.isRunning && !row.lock && !busy.has(`${row.node}/${row.vmid}`)
      member.bootedAtMs = Math.max(member.bootedAtMs, poweredAtMsByVmid.get(String(row.vmid)) ?? 0)
      if (!member.isAskable) forgetPendingMisses(member.signals)
    }

    // The next guest with that VMID is another one.
    if (this.members.size > resources.guests.length) {
      const listed = new Set(resources.guests.map(getCachedSid))
      for (const sid of this.members.keys()) if (!listed.has(sid)) this.members.delete(sid)
    }
    this.#stored = {}
    this.#troubledNodes = findTroubledNodes(resources, state)
  }

  #follow(row: ListedGuest, state: WatchState, nowMs: number): RosterRow {
    const sid = getCachedSid(row)
    const { node, name = sid } = row
    const condition = state.nodes[node]?.isOnline ? judgeGuest(row) : 'unknown'

    let member = this.members.get(sid)
    const isNewProcess = !member?.isRunning || row.uptime < member.row.uptime
    if (!member) {
      const signals = this.#stored[sid] ?? { name, firstSeenAtMs: nowMs }
      const { vmid, kind, uptime } = row
      member = { sid, row: { vmid, kind, node, uptime }, signals, isRunning: false, isAskable: false, bootedAtMs: 0 }
      this.members.set(sid, member)
    }

    if (member.row.node !== node) member.row.node = node
    member.row.uptime = row.uptime
    // The copy of a restore test has no network, and is deleted whether it answers or not.
    member.isRunning = condition === 'works' && !isTestCopy({ tags: row.tags ?? [] })
    if (member.isRunning) {
      if (member.signals.name !== name) member.signals.name = name
      if (isNewProcess) member.bootedAtMs = nowMs - row.uptime * 1000
    } else if (condition !== 'unknown' && condition !== 'busy') {
      // A guest that is stopped, paused or frozen is not silent, and has not answered either.
      for (const record of listRecords(member.signals)) Object.assign(record, { misses: undefined, readAtMs: 0 })
    }
    return member
  }

  /** Whether the cluster itself explains a miss of this signal. */
  isMissExpected({ row, signals, isAskable, bootedAtMs }: RosterRow, kind: SignalKind, nowMs: number): boolean {
    const isBooting = nowMs - bootedAtMs < bootMs && (signals[kind]?.answeredAtMs ?? 0) < bootedAtMs
    return !isAskable || isBooting || this.#troubledNodes.has(row.node)
  }
}

const listRecords = (signals: GuestSignals): SignalRecord[] => signalKinds.flatMap((kind) => signals[kind] ?? [])

/** Misses count only in a row. A silence that is confirmed ends only with an answer. */
export function forgetPendingMisses(signals: GuestSignals, kinds: readonly SignalKind[] = signalKinds): void {
  for (const kind of kinds) {
    if (judgeSignal(signals[kind], 0) === 'missing') signals[kind]!.misses = undefined
  }
}

/** The nodes whose guests may hang on a storage. That has an incident of its own. */
function findTroubledNodes({ storages }: Lists['resources'], state: WatchState): Set<string> {
  const isCephBlocked = Object.values(state.ceph ?? {}).some(({ kind }) => blockingCephProblems.includes(kind))
  if (isCephBlocked) return new Set(Object.keys(state.nodes))

  const lost = storages.filter(({ storage, node, content = diskContents }) => {
    const holdsDisks = content.some((type) => diskContents.includes(type))
    return holdsDisks && state.storages[`${storage}/${node}`]?.isLossReported
  })
  return new Set(lost.map(({ node }) => node))
}
