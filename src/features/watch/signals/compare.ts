/**
 * Reports guests that are running but have stopped responding ("silent"). The signal monitor (`monitor.ts`) checks each
 * guest's agent or probe (a TCP port or URL), and this step of the cluster watcher turns its verdicts into events.
 *
 * What we have reported is part of the watcher's stored state, so a crash neither repeats nor loses an event. A silence
 * ends when the guest responds, or when someone stops or deletes it. It never ends just because we no longer have a
 * verdict.
 */
import { judgeGuest, type Silence } from '../../../core/evidence/guest-condition.ts'
import { getCachedSid } from '../cached-sid.ts'
import { CopyOnWriteRecord, CopyOnWriteTable, emptyTable } from '../copy-on-write.ts'
import type { EventCollector } from '../event-collector.ts'
import type { ClusterSnapshot, ListedGuest } from '../snapshot.ts'
import type { KnownGuest, SilenceState, SilentGuest, WatchedGuest, WatchState } from '../state.ts'
import { findDeletedGuests } from '../stop-reasons.ts'
import type { ProbeOutage, SignalVerdict } from './signals.ts'

export interface SignalReport {
  /** The verdicts for the guests that are silent or were reported as silent, by ID (`vm:100`). */
  verdicts: Record<string, SignalVerdict>
  /** An outage means that all probes fail at once, which points to Quorum's own network. */
  probes: ProbeOutage | 'answer' | 'unknown'
}

interface Context {
  reported: CopyOnWriteRecord<SilentGuest>
  faults: CopyOnWriteTable<WatchedGuest>
  collector: EventCollector
}

const noSilence: SilenceState = { guests: {} }

/** Reports new and ended silences, and returns the new silence state. `state.faults` must already be up to date. */
export function compareSilence(
  state: WatchState,
  { signals, resources, tasks = [] }: ClusterSnapshot,
  collector: EventCollector,
): SilenceState | undefined {
  if (!state.faults) return state.silence

  const before = state.silence ?? noSilence
  const verdicts = signals?.verdicts ?? {}
  const reported = new CopyOnWriteRecord(before.guests)
  const context: Context = { reported, faults: new CopyOnWriteTable(state.faults.guests), collector }

  // Only look at the guests that have a verdict or were reported as silent.
  const sids = new Set([...Object.keys(before.guests), ...Object.keys(verdicts)])
  if (resources && sids.size > 0) {
    const rows = resources.guests.filter((row) => sids.has(getCachedSid(row)))
    for (const row of rows.filter(({ node }) => state.nodes[node]?.isOnline)) {
      compareGuest(row, verdicts[getCachedSid(row)], context)
    }
  }

  for (const sid of sids.size > 0 ? findDeletedGuests(tasks) : []) {
    // Skip guests that still exist. The task list may have the deletion of an earlier guest with this VMID.
    const isListed = new CopyOnWriteTable<KnownGuest>(state.inventory ?? emptyTable).get(sid) !== undefined
    if (!isListed) reportEnd('guest.deleted', sid, context)
  }

  const areProbesSilent = compareProbes(before, signals?.probes ?? 'unknown', collector)
  const isUnchanged = reported.value === before.guests && areProbesSilent === before.areProbesSilent
  return isUnchanged ? state.silence : { guests: reported.value, areProbesSilent }
}

function compareGuest(row: ListedGuest, verdict: SignalVerdict | undefined, context: Context): void {
  const sid = getCachedSid(row)
  const fault = context.faults.get(sid)
  // If the guest was reported as dead, frozen or halted, that event has already ended its silence.
  if (fault?.reported) {
    context.reported.delete(sid)
    return
  }

  const condition = judgeGuest({ ...row, signal: verdict?.signal })
  if (condition === 'answers') reportEnd('guest.answers', sid, context, row.node)
  if (condition === 'silent' || condition === 'agent-silent') reportSilence(row, condition, verdict!, context)

  // A pending stop (`fault.stop`) may yet turn out to be a crash, and a lock or HA may mean that the guest will be
  // started again.
  const isStoppedOnPurpose = condition === 'stopped' && !fault?.stop && !row.lock && !isWantedByHa(row)
  if (isStoppedOnPurpose) reportEnd('guest.off', sid, context, row.node)
}

/** Returns whether HA is supposed to keep the guest running. */
const isWantedByHa = ({ haState }: ListedGuest): boolean =>
  haState !== undefined && !['stopped', 'request_stop', 'disabled', 'ignored'].includes(haState)

function reportSilence(row: ListedGuest, silence: Silence, { atMs, agent }: SignalVerdict, context: Context): void {
  const sid = getCachedSid(row)
  const earlier = context.reported.get(sid)?.silence
  // Only report a new silence, or one that has escalated from `agent-silent` to `silent`.
  if (earlier === silence || earlier === 'silent') return

  const { node, name = sid } = row
  const values = { name, agent, isManagedByHa: Number(isWantedByHa(row)) }
  const beganAt = context.collector.fromClusterTime(atMs)
  context.collector.report(`guest.${silence}`, sid, { guest: sid, node, values, beganAt }, atMs)
  context.reported.set(sid, { silence, node, name })
}

function reportEnd(
  kind: 'guest.answers' | 'guest.off' | 'guest.deleted',
  sid: string,
  { reported, collector }: Context,
  node?: string,
): void {
  const guest = reported.get(sid)
  if (!guest) return

  const values = { name: guest.name, silence: guest.silence }
  collector.report(kind, sid, { guest: sid, node: node ?? guest.node, values })
  reported.delete(sid)
}

/** Reports when all probes start or stop failing, and returns the new value of `areProbesSilent`. */
function compareProbes(
  { areProbesSilent }: SilenceState,
  probes: SignalReport['probes'],
  collector: EventCollector,
): true | undefined {
  if (probes === 'unknown') return areProbesSilent
  if (probes === 'answer') {
    if (areProbesSilent) collector.report('probes.back', '', {})
    return undefined
  }

  if (!areProbesSilent) {
    const details = { values: { count: probes.count }, beganAt: collector.fromClusterTime(probes.sinceMs) }
    collector.report('probes.silent', '', details, probes.sinceMs)
  }
  return true
}
