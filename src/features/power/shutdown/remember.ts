/**
 * Builds the record of a cluster shutdown, which later tells `cluster start` which guests to start and what to restore
 * in HA and Ceph.
 *
 * A shutdown may find that the previous record is unfinished. For example, the power returns, the start brings up two
 * of ten guests, and the power fails again. A fresh record would only list those two. So the new record inherits the
 * other eight, which are still "owed" a start, along with the earlier changes to HA and Ceph.
 */
import { sidOf } from '../../../cluster/guests/ha-state.ts'
import { findReplacedGuests } from '../../../core/guests/guest-identity.ts'
import { bestEffort } from '../../../core/observed.ts'
import type { Proxmox } from '../../../proxmox/port.ts'
import type { RecordedNode, ShutdownRecord } from '../shutdown-record.ts'
import type { GuestSurvey } from './read-guests.ts'
import type { ShutdownContext } from './shutdown-job.ts'

/** How long a shutdown counts as recent. After that, we assume that the running guests are the ones that users want. */
const recentForMs = 24 * 3600_000

/** Creates the record for a new shutdown. If the previous record is unfinished, carries over its remaining work. */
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

  // Changes to HA and Ceph always carry over. Guests and nodes only do so if they are still meant to be started.
  if (previous && previous.phase !== 'started') {
    record.haChange = previous.haChange
    record.ignoredSids = previous.ignoredSids ?? []
    record.cephFlags = previous.cephFlags

    if (isStillOwed(previous)) {
      record.id = previous.id
      record.beganAtMs = previous.beganAtMs
      record.offVmids = listGuestsToKeepOff(previous, survey)
      // If a user shut the cluster down, keep it that way, so that we don't start it when mains power returns.
      if (previous.orderedBy === 'person' && previous.phase === 'down') record.orderedBy = 'person'
      await inheritGuests(proxmox, record, previous, survey)
      inheritNodes(record, previous)
    }
  }

  addGuests(record, survey)
  return record
}

/**
 * Returns whether the record's guests should still be started. Once users have brought the cluster back by hand, we
 * assume that any guests they left off should stay off, unless the shutdown was for a recent power cut.
 */
export function isStillOwed({ phase, backByHandAtMs, orderedBy, beganAtMs }: ShutdownRecord): boolean {
  if (phase === 'started') return false
  return backByHandAtMs === undefined || (orderedBy === 'ups' && Date.now() - beganAtMs < recentForMs)
}

/**
 * Adds the survey's running guests to `record.guests`, except those that must stay off, and its other stopped guests to
 * `record.offVmids`.
 */
function addGuests(record: ShutdownRecord, survey: GuestSurvey): void {
  const ignoredSids = new Set(record.ignoredSids)
  const keptOff = new Set(record.offVmids)
  const guestsByVmid = new Map(record.guests.map((guest) => [guest.vmid, guest]))
  for (const { vmid, kind, name, node, startup, isHaManaged } of survey.running) {
    if (keptOff.has(vmid)) continue

    // Keep an earlier `isHaManaged`, because a stop request changes the guest's HA state while it is still running.
    const previous = guestsByVmid.get(vmid)
    const wasHaManaged = isHaManaged || previous?.isHaManaged === true || ignoredSids.has(sidOf({ kind, vmid }))
    guestsByVmid.set(vmid, { ...previous, vmid, kind, name, node, startup, isHaManaged: wasHaManaged })
  }

  record.guests = [...guestsByVmid.values()]
  record.offVmids = [...new Set([...record.offVmids, ...survey.offVmids])].filter((vmid) => !guestsByVmid.has(vmid))
}

/**
 * Updates the record from a later survey in the same job. Guests that were started in the meantime will be started
 * again.
 */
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

/**
 * Returns the guests that were off at the previous shutdown and should stay off. That includes any that are only
 * running now because their node has just booted and started them (`onboot`).
 */
function listGuestsToKeepOff(previous: ShutdownRecord, { running }: GuestSurvey): number[] {
  const hasJustBooted = previous.phase !== 'stopping' && Date.now() - previous.beganAtMs < recentForMs
  const wanted = running.filter(({ startsOnBoot }) => !(startsOnBoot && hasJustBooted))
  const wantedVmids = new Set(wanted.map(({ vmid }) => vmid))
  return previous.offVmids.filter((vmid) => !wantedVmids.has(vmid))
}

/** Copies the previous record's guests, except those whose VMID now belongs to a different guest. */
async function inheritGuests(
  proxmox: Proxmox,
  record: ShutdownRecord,
  previous: ShutdownRecord,
  { running }: GuestSurvey,
): Promise<void> {
  const seen = { vmids: previous.guests.map(({ vmid }) => vmid), atSeconds: previous.seenAtSeconds }
  const replaced = await bestEffort(findReplacedGuests(proxmox, seen), 'the start looks again')
  // If we couldn't check, keep the earlier time so that the start can still detect a reused VMID.
  if (!replaced) record.seenAtSeconds = previous.seenAtSeconds

  const replacedVmids = new Set(replaced)
  record.guests = previous.guests.filter(({ vmid }) => !replacedVmids.has(vmid))

  // Reset the guests that have run again since, so that their downtime counts from this shutdown.
  const runningVmids = new Set(running.map(({ vmid }) => vmid))
  for (const guest of record.guests.filter(({ vmid }) => runningVmids.has(vmid))) {
    delete guest.stoppedAtSeconds
    delete guest.wasForced
  }
}

/**
 * Copies the previous record's nodes that are now offline. If a user shut them down but this shutdown is automatic,
 * drops their shutdown times, because an automatic start must only power on the nodes that were shut down
 * automatically.
 */
function inheritNodes(record: ShutdownRecord, previous: ShutdownRecord): void {
  const keepsCommands = record.orderedBy === 'person' || previous.orderedBy === 'ups'
  const offline = previous.nodes.filter(({ name }) => !record.nodes.some((node) => node.name === name))
  for (const node of offline) {
    record.nodes.push(keepsCommands ? node : { name: node.name, isCephMonitor: node.isCephMonitor })
  }
}
