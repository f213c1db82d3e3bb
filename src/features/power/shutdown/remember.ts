/**
 * Builds the shutdown record, from which `cluster start` learns which guests to start and what to restore in HA and
 * Ceph.
 *
 * A shutdown can find an unfinished record. For example, the power returns, the start has brought up two of ten guests,
 * and the power fails again. A fresh record would list only those two. So the new record inherits the other eight,
 * which are still "owed" a start, together with the earlier changes to HA and Ceph.
 */
import { sidOf } from '../../../cluster/guests/ha-state.ts'
import { findReplacedGuests } from '../../../core/guests/guest-identity.ts'
import { bestEffort } from '../../../core/observed.ts'
import type { Proxmox } from '../../../proxmox/port.ts'
import type { RecordedNode, ShutdownRecord } from '../shutdown-record.ts'
import type { GuestSurvey } from './read-guests.ts'
import type { ShutdownContext } from './shutdown-job.ts'

/** After this time, the guests that run are taken to be those that people want. */
const recentForMs = 24 * 3600_000

/** Begins a record, or takes over one whose guests are still owed their start. */
export async function openRecord(
  { job, payload, proxmox }: ShutdownContext,
  previous: ShutdownRecord | undefined,
  { nodes, survey }: { nodes: readonly RecordedNode[]; survey: GuestSurvey },
): Promise<ShutdownRecord> {
  const { orderedBy } = payload
  const record: ShutdownRecord = {
    id: job.id,
    phase: 'stopping',
    orderedBy,
    beganAtMs: Date.now(),
    seenAtSeconds: survey.atSeconds,
    shown: { job: job.id, card: job.card, target: job.target, language: job.language, tz: job.tz },
    guests: [],
    offVmids: [],
    nodes: [...nodes],
    haChange: 'none',
    cephFlags: [],
  }
  if (previous?.lastMeasured) record.lastMeasured = previous.lastMeasured

  if (previous && previous.phase !== 'started') {
    record.haChange = previous.haChange
    record.ignoredSids = previous.ignoredSids ?? []
    record.cephFlags = previous.cephFlags

    if (isStillOwed(previous)) {
      record.id = previous.id
      record.beganAtMs = previous.beganAtMs
      record.offVmids = listGuestsToKeepOff(previous, survey)
      // The return of the mains must not start a cluster that a person has shut down.
      if (previous.orderedBy === 'person' && previous.phase === 'down') record.orderedBy = 'person'
      await inheritGuests(proxmox, record, previous, survey)
      inheritNodes(record, previous)
    }
  }

  addGuests(record, survey)
  return record
}

/** Once people run the cluster again, a guest that they have left off is owed no start. Only a recent power cut is an exception. */
export function isStillOwed({ phase, backByHandAtMs, orderedBy, beganAtMs }: ShutdownRecord): boolean {
  if (phase === 'started') return false
  return backByHandAtMs === undefined || (orderedBy === 'ups' && Date.now() - beganAtMs < recentForMs)
}

/** Adds the guests that run by now, and those that are off and are owed nothing. */
function addGuests(record: ShutdownRecord, survey: GuestSurvey): void {
  const ignoredSids = new Set(record.ignoredSids)
  const keptOff = new Set(record.offVmids)
  const guestsByVmid = new Map(record.guests.map((guest) => [guest.vmid, guest]))
  for (const { vmid, kind, name, node, startup, isHaManaged } of survey.running) {
    if (keptOff.has(vmid)) continue

    // HA notes the request to stop a guest before the guest is off.
    const previous = guestsByVmid.get(vmid)
    const wasHaManaged = isHaManaged || previous?.isHaManaged === true || ignoredSids.has(sidOf({ kind, vmid }))
    guestsByVmid.set(vmid, { ...previous, vmid, kind, name, node, startup, isHaManaged: wasHaManaged })
  }

  record.guests = [...guestsByVmid.values()]
  record.offVmids = [...new Set([...record.offVmids, ...survey.offVmids])].filter((vmid) => !guestsByVmid.has(vmid))
}

/** For a later reading of the same job: what has been started since is wanted. */
export function addLateGuests(
  record: ShutdownRecord,
  survey: GuestSurvey,
  initiallyRunningVmids: readonly number[],
): void {
  const earlyVmids = new Set(initiallyRunningVmids)
  const lateVmids = new Set(survey.running.map(({ vmid }) => vmid).filter((vmid) => !earlyVmids.has(vmid)))
  record.offVmids = record.offVmids.filter((vmid) => !lateVmids.has(vmid))
  addGuests(record, survey)
}

/** A guest that was off stays so, also if it runs only because its node has booted since. */
function listGuestsToKeepOff(previous: ShutdownRecord, { running }: GuestSurvey): number[] {
  const hasJustBooted = previous.phase !== 'stopping' && Date.now() - previous.beganAtMs < recentForMs
  const wanted = running.filter(({ startsOnBoot }) => !(startsOnBoot && hasJustBooted))
  const wantedVmids = new Set(wanted.map(({ vmid }) => vmid))
  return previous.offVmids.filter((vmid) => !wantedVmids.has(vmid))
}

async function inheritGuests(
  proxmox: Proxmox,
  record: ShutdownRecord,
  previous: ShutdownRecord,
  { running }: GuestSurvey,
): Promise<void> {
  const seen = { vmids: previous.guests.map(({ vmid }) => vmid), atSeconds: previous.seenAtSeconds }
  const replaced = await bestEffort(findReplacedGuests(proxmox, seen), 'the start looks again')
  // With the earlier time, the start can still tell a guest from its successor.
  if (!replaced) record.seenAtSeconds = previous.seenAtSeconds

  const replacedVmids = new Set(replaced)
  record.guests = previous.guests.filter(({ vmid }) => !replacedVmids.has(vmid))

  // The downtime of a guest that has run again since counts from its next shutdown.
  const runningVmids = new Set(running.map(({ vmid }) => vmid))
  for (const guest of record.guests.filter(({ vmid }) => runningVmids.has(vmid))) {
    delete guest.stoppedAtSeconds
    delete guest.wasForced
  }
}

/** The UPS rule powers on only the nodes that it has shut down itself. */
function inheritNodes(record: ShutdownRecord, previous: ShutdownRecord): void {
  const keepsCommands = record.orderedBy === 'person' || previous.orderedBy === 'ups'
  const offline = previous.nodes.filter(({ name }) => !record.nodes.some((node) => node.name === name))
  for (const node of offline) {
    record.nodes.push(keepsCommands ? node : { name: node.name, isCephMonitor: node.isCephMonitor })
  }
}
