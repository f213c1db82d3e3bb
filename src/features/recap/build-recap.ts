/**
 * Selects the contents of a recap, which answers "what happened since last night?" for a cluster, node or guest. It
 * works on data that has already been fetched (`Sources`), and leaves the wording to other files.
 *
 * The sources overlap: the same backup can appear as a job in Quorum's audit trail, a Proxmox task and an incident. To
 * avoid duplicates, a backup that is listed as failed is left out of the changes, and a resolved incident is dropped if
 * it adds nothing to that list.
 *
 * Proxmox reuses VMIDs, so a guest's recap only covers the time during which that guest had its VMID.
 */
import { sidOf, vmidOfSid } from '../../cluster/guests/ha-state.ts'
import { isSilence, judgeGuest } from '../../core/evidence/guest-condition.ts'
import { hasSucceeded } from '../../core/evidence/task-exit.ts'
import { activeFaultsOf } from '../incidents/faults/guest-fault.ts'
import type { Incident } from '../incidents/incidents.ts'
import { isPowerCut } from '../incidents/power-cut.ts'
import { findVerdict } from '../watch/signals/signals.ts'
import { endOfTaskMs, findFailedBackups, isEndedBackup } from './failed-backups.ts'
import { GuestHistory } from './guest-history.ts'
import { findOrderedChanges } from './ordered-changes.ts'
import { findOutsideChanges } from './outside-changes.ts'
import type { Sources } from './read-sources.ts'
import type { Change, FailedBackup, Recap, RecapGap, RecapSubject } from './recap.ts'

/**
 * Builds the recap for the period from `sources.sinceMs` until now.
 * @param typedSubject the guest or node as the user typed it. If omitted, the recap covers the whole cluster.
 * @throws UserError if the subject is unknown or ambiguous
 */
export function buildRecap(sources: Sources, typedSubject?: string): Recap {
  const { cluster, sinceMs, nowMs, resources, tasks } = sources

  // "Ordered" changes were requested through Quorum, and "outside" changes were made directly in Proxmox.
  const orderedChanges = findOrderedChanges(sources)
  const changes = [...orderedChanges, ...findOutsideChanges(sources, orderedChanges)].sort((a, b) => a.atMs - b.atMs)
  const history = new GuestHistory(resources.guests, changes, sources.incidents)
  const subject = findSubject(typedSubject, sources, history)

  // Collect the failed backups. If one was a Quorum job, it is also among the changes, and is removed there below.
  const failures = listFailedBackups(sources, history, orderedChanges).filter(({ atMs }) => atMs >= sinceMs)
  const failedUpids = new Set(failures.map(({ upid }) => upid))
  const isFailedBackup = ({ deed, order }: Change): boolean =>
    deed.kind === 'guests' && deed.verb === 'backup' && Boolean(order?.upids.some((upid) => failedUpids.has(upid)))

  const incidents = sources.incidents.filter((incident) => isIncidentAbout(incident, subject))
  const pastIncidents = incidents.filter(
    (incident) => incident.state === 'resolved' && endOfIncidentMs(incident) >= sinceMs,
  )

  // Successful backups that Quorum didn't start, such as scheduled ones, are only counted.
  const orderedUpids = new Set(orderedChanges.flatMap(({ order }) => order?.upids ?? []))
  const routineBackups = tasks.filter(
    (task) => isEndedBackup(task) && hasSucceeded(task) && !orderedUpids.has(task.upid) && endOfTaskMs(task) >= sinceMs,
  )

  return {
    cluster,
    subject,
    sinceMs,
    nowMs,
    openIncidents: incidents.filter(({ state }) => state !== 'resolved'),
    pastIncidents: pastIncidents.filter((incident) => !isCoveredByBackupSection(incident, failedUpids)),
    silentGuests: listSilentGuests(sources, subject),
    changes: changes.filter(
      (change) => change.endMs >= sinceMs && !isFailedBackup(change) && isChangeAbout(change, subject),
    ),
    failedBackups: failures.filter((failure) => isAbout(failure, subject)),
    routineBackupCount: subject.kind === 'cluster' ? routineBackups.length : 0,
    spares: sources.spares,
    gaps: listGaps(sources, subject, failures),
    nameGuest: (vmid, atMs) => history.nameOf(vmid, atMs) ?? `guest ${vmid}`,
  }
}

/** Returns the names of guests that have stopped showing signs of life but aren't part of an open incident. */
function listSilentGuests({ resources, incidents, signals, nowMs }: Sources, subject: RecapSubject): string[] {
  const open = incidents.filter(({ state }) => state !== 'resolved')
  const reported = new Set(open.flatMap(activeFaultsOf).map(({ fault }) => fault.guest))

  const silent = resources.guests.filter((guest) => {
    const signal = findVerdict(signals, sidOf(guest), guest.uptime)?.signal
    return signal !== undefined && isSilence(judgeGuest({ ...guest, signal })) && !reported.has(sidOf(guest))
  })
  return silent.filter(({ vmid, node }) => isAbout({ vmid, node, atMs: nowMs }, subject)).map(({ name }) => name)
}

/** Resolves what the user typed to a node or guest. If both have that name, the node wins. */
function findSubject(
  typedSubject: string | undefined,
  { resources, cluster }: Sources,
  history: GuestHistory,
): RecapSubject {
  if (typedSubject === undefined) return { kind: 'cluster' }

  const node = resources.nodes.find(({ name }) => name.toLowerCase() === typedSubject.toLowerCase())
  return node ? { kind: 'node', node: node.name } : history.findSubject(typedSubject, cluster)
}

/** Lists the failed backups, each with the user who requested it if it was started through Quorum. */
function listFailedBackups(sources: Sources, history: GuestHistory, orderedChanges: readonly Change[]): FailedBackup[] {
  const hasUnreadNodes = sources.gaps.some(({ kind }) => kind === 'nodes')
  const failures = findFailedBackups({
    tasks: sources.backups ?? sources.tasks,
    logs: sources.backupLogs,
    history,
    hasUnreadNodes,
  })

  const actorsByUpid = new Map(
    orderedChanges.flatMap(({ order, actor }) => order?.upids.map((upid) => [upid, actor]) ?? []),
  )
  return failures.map((failure) => ({ ...failure, requester: actorsByUpid.get(failure.upid) }))
}

/** Returns when the incident was resolved or last had an event, whichever is later. */
export const endOfIncidentMs = ({ resolved, lastAt }: Incident): number =>
  Math.max(Date.parse(resolved?.at ?? lastAt), Date.parse(lastAt))

/** Returns whether the incident is about failed backups that the recap's backup section already lists in full. */
function isCoveredByBackupSection({ kind, timeline }: Incident, failedUpids: ReadonlySet<string>): boolean {
  const failures = timeline.filter(({ event }) => event?.kind === 'backup.failed')
  return kind === 'backup.failed' && failures.every(({ event }) => failedUpids.has(event?.upid ?? ''))
}

type GuestSubject = Extract<RecapSubject, { kind: 'guest' }>

const hadVmidAt = ({ fromMs, untilMs }: GuestSubject, atMs: number): boolean => fromMs < atMs && atMs <= untilMs

function isIncidentAbout(incident: Incident, subject: RecapSubject): boolean {
  if (subject.kind === 'cluster') return true
  // A power cut affects every node, and every guest that existed at the time.
  if (isPowerCut(incident)) return subject.kind === 'node' || hadVmidAt(subject, Date.parse(incident.openedAt))

  const events = incident.timeline.flatMap(({ event }) => event ?? [])
  if (subject.kind === 'node') {
    // So does losing quorum or contact with the cluster, as far as nodes are concerned.
    const isClusterOutage = incident.problems.some(({ key }) => key === 'quorum' || key === 'unseen')
    return isClusterOutage || incident.node === subject.node || events.some(({ node }) => node === subject.node)
  }

  const isSubject = ({ guest = '' }: { guest?: string | undefined }): boolean => vmidOfSid(guest) === subject.vmid
  const affected = incident.affected.find(isSubject)
  // The incident may know that the VMID's previous owner was deleted, even if that was before the recap's period.
  const isOfFormerGuest = affected?.isDeleted && affected.name !== subject.name
  if (isOfFormerGuest || !hadVmidAt(subject, Date.parse(incident.openedAt))) return false
  return affected !== undefined || events.some(isSubject)
}

function isChangeAbout({ atMs, vmids, nodes, deed, order }: Change, subject: RecapSubject): boolean {
  if (subject.kind === 'cluster') return true
  if (subject.kind === 'node') return nodes.includes(subject.node)
  if (!hadVmidAt(subject, atMs)) return false
  if (vmids.includes(subject.vmid)) return true

  // If the audit entry lists its guests, then `vmids` is complete.
  if (order?.guests) return false

  // An audit entry of an earlier release stores no guests, and the title of a rule or schedule has only their names.
  const titleWords = order?.title?.split(/[\s,:()]+/) ?? []
  return deed.kind === 'command' && titleWords.includes(subject.name)
}

function isAbout({ vmid, node, atMs }: Pick<FailedBackup, 'vmid' | 'node' | 'atMs'>, subject: RecapSubject): boolean {
  if (subject.kind === 'cluster') return true
  if (subject.kind === 'node') return node === subject.node
  return vmid === subject.vmid && hadVmidAt(subject, atMs)
}

/** Lists the data that couldn't be read and may be relevant to the subject. */
function listGaps({ gaps }: Sources, subject: RecapSubject, failures: readonly FailedBackup[]): RecapGap[] {
  if (subject.kind === 'node') return gaps.filter((gap) => !('nodes' in gap) || gap.nodes.includes(subject.node))

  // A failed backup that we couldn't attribute to any guest might have been this guest's.
  const mayMissFailure = subject.kind === 'guest' && failures.some(({ vmid }) => vmid === undefined)
  return mayMissFailure ? [...gaps, { kind: 'backupLogs' }] : gaps
}
