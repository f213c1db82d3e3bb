/**
 * Builds the reply to `why GUEST`, such as `why web1`: what is wrong with the guest, what will happen next, and what
 * the user should do.
 *
 * Proxmox spreads that information over the HA status, the guest's tasks, its node and its storages. This file reads
 * all of them and picks the kind of reply (a "card" is a chat message):
 *
 * 1. A guest that has crashed or frozen is described by `explainFault`.
 * 2. A running guest that has stopped responding is described by `explainSilence`, unless Proxmox shows the cause.
 * 3. Everything else is described by `describeGuest` in `guest-card.ts`.
 */

import { findCephOutage } from '../../../cluster/ceph/storage-outages.ts'
import { guestTitle } from '../../../cluster/guests/guest.ts'
import type { WithStrings } from '../../../cluster/guests/guest-command.ts'
import { findManaged, type HaSnapshot, readHa, sidOf, vmidOfSid } from '../../../cluster/guests/ha-state.ts'
import { findReasons } from '../../../cluster/ha/why/why.ts'
import { readWhyFacts, type WhyFacts } from '../../../cluster/ha/why/why-facts.ts'
import { isOwnGuest } from '../../../cluster/hosts/own-place.ts'
import { readBootingNodes, withoutAwaitedLrms } from '../../../cluster/nodes/booting-nodes.ts'
import type { Answer } from '../../../core/command.ts'
import { isSilence, isSwitchedOff, judgeGuest } from '../../../core/evidence/guest-condition.ts'
import { listAbsentNodes } from '../../../core/evidence/node-liveness.ts'
import { findGuest } from '../../../core/guests/find.ts'
import { commandButton, type Field } from '../../../core/message.ts'
import { observe } from '../../../core/observed.ts'
import { isRoleAtLeast } from '../../../core/roles.ts'
import type { Guest } from '../../../proxmox/port.ts'
import { describeAnswers } from '../../watch/signals/describe.ts'
import { findVerdict } from '../../watch/signals/signals.ts'
import { guestsStillDown } from '../affected.ts'
import { createRenderContext } from '../cards/incident-lines.ts'
import { listScreenCommands } from '../cards/screen-buttons.ts'
import { explainFault, explainSilence } from '../faults/explain-fault.ts'
import type { Incident } from '../incidents.ts'
import { readMuteFields } from '../mutes.ts'
import { isClusterOutage } from '../outage.ts'
import { describeAct, isUnderWay, readOwnActs } from '../own-acts.ts'
import { type ClusterSituation, describeGuest, type ExplainedGuest } from './guest-card.ts'
import { severeReasons } from './guest-headline.ts'
import { deferToJob, namePeople, readLastJobFields } from './guest-jobs.ts'

type Context = Pick<WithStrings<never>, 'proxmox' | 'cluster' | 'services' | 'caller' | 'signal'>

/** Reads the cluster-wide state that `why` needs. If the incidents can't be read, sets `unread` instead of throwing. */
export async function readGuestContext({ proxmox, cluster, services, signal }: Context): Promise<ClusterSituation> {
  const [ha, incidents] = await Promise.all([
    readHa(proxmox, signal),
    observe(services.incidents.list({ cluster, live: true })),
  ])
  const boots = await readBootingNodes(proxmox, ha.nodes)
  const nodeNames = ha.nodes.map(({ name }) => name)
  const manualPowerNodes = await services.powerDevices.listUnwakeableNodes(cluster, nodeNames)
  const clusterFacts = {
    ...ha,
    boots,
    entries: withoutAwaitedLrms(ha.entries, boots),
    manualPowerNodes,
  }
  return incidents.isKnown
    ? { ...clusterFacts, incidents: incidents.value }
    : { ...clusterFacts, incidents: [], unread: incidents.reason }
}

/**
 * Builds the reply for the guest that the user typed, and adds a note if its alerts are muted.
 * @throws UserError from `findGuest` if the name doesn't identify a guest
 */
export async function explainGuest(
  context: Context,
  clusterFacts: ClusterSituation,
  typedGuest: string,
): Promise<Answer> {
  const subject = findSubject(clusterFacts, typedGuest.trim().toLowerCase(), context.cluster)
  // If the guest's node is missing from the cluster, check whether it is still running but cut off.
  const absentNodes = listAbsentNodes(clusterFacts.nodes).filter((node) => node === subject.guest?.node)
  const cutOffNodes = await context.proxmox.cutOffNodes(absentNodes, { signal: context.signal })
  const [card, muteFields] = await Promise.all([
    explainSubject(context, { ...clusterFacts, cutOffNodes }, subject),
    readMuteFields(context, subject.sid),
  ])
  return muteFields.length === 0 ? card : appendFields(card, muteFields)
}

async function explainSubject(
  context: Context,
  clusterFacts: ClusterSituation,
  subject: ExplainedGuest,
): Promise<Answer> {
  const { proxmox, services, caller, signal } = context
  const { storages, incidents } = clusterFacts
  const renderContext = createRenderContext(services.strings, services.access, caller)

  // Turns the error line of a failed Proxmox task into our own explanation of it, if we have one.
  const explainError = (error: string) => findErrorText(renderContext.strings.errors, services.explainLine(error)?.code)
  const volumeReader = services.volumes(context.cluster)
  const facts = await readWhyFacts(proxmox, clusterFacts, subject, { signal, volumeReader, explainError })
  facts.lostNode = findLostNode(incidents, facts)
  const { status, isInBackup } = getReportedStatus(facts)

  const guestFacts = { guest: subject.guest, status, isInBackup, storages, incidents }
  const fault = await explainFault(proxmox, guestFacts, renderContext, { signal })
  // Prefer a failed start to the fault. It may be newer than the incident, and its explanation includes the fix.
  if (fault && !facts.hasFailedStart && !facts.stranding) return fault

  // Build the general reply. For a guest that is gone, unknown or stopped, there is little to add to it.
  const fullFacts = await withQuorumFacts(context, facts, subject.vmid)
  const card = await describeWithJob(context, clusterFacts, subject, fullFacts)
  if (!subject.guest || status === 'unknown' || status === 'stopped') return card

  // The guest is on, so check whether it responds to our probes ("signals").
  const guest = { ...subject.guest, status }
  const signals = await services.signals?.read(context.cluster)
  const verdict = findVerdict(signals, subject.sid, guest.uptime)
  const isSilent = verdict !== undefined && isSilence(judgeGuest({ ...guest, signal: verdict.signal }))
  // If Proxmox shows a failure, such as a lost disk or network, report that rather than the silence it causes.
  if (isSilent && !showsFailure(card, facts)) return explainSilence(guest, verdict, incidents, renderContext)

  return appendScreenButtons(appendFields(card, describeAnswers(signals, guest, caller)), subject.sid, context)
}

/** Returns the guest's node if an open incident about that node lists the guest as down. */
function findLostNode(incidents: readonly Incident[], { sid, guest }: WhyFacts): string | undefined {
  const isAboutNode = (incident: Incident): boolean => incident.node === guest?.node || isClusterOutage(incident)
  const downGuests = incidents.filter(isAboutNode).flatMap(guestsStillDown)
  return downGuests.some((affected) => affected.guest === sid) ? guest?.node : undefined
}

/** Returns the status that the guest's node reports, which is `unknown` if the guest is gone or the node is silent. */
function getReportedStatus({ guest }: WhyFacts): { status: Guest['status']; isInBackup: boolean } {
  if (!guest) return { status: 'unknown', isInBackup: false }

  const isInBackup = judgeGuest(guest) === 'in-backup'
  if (isSwitchedOff(guest)) return { status: 'stopped', isInBackup }
  if (guest.status === 'no-answer') return { status: 'unknown', isInBackup }
  return { status: guest.status as Guest['status'], isInBackup }
}

/** Returns a copy of the facts that adds who requested the guest's last task, and whether Quorum runs in this guest. */
async function withQuorumFacts(context: Context, facts: WhyFacts, vmid: number): Promise<WhyFacts> {
  // `namePeople` changes its argument, including `lastFailed`.
  const named = { ...facts }
  if (facts.lastFailed) named.lastFailed = { ...facts.lastFailed }
  await namePeople(named, context)

  return { ...named, isOwn: isOwnGuest(context.services.power.findOwnPlace(context.cluster), vmid) }
}

const showsFailure = (card: Answer, { unpluggedNics, nicsWithoutBridge }: WhyFacts): boolean =>
  card.state === 'failed' || unpluggedNics !== undefined || nicsWithoutBridge !== undefined

const appendFields = (card: Answer, fields: readonly Field[]): Answer => ({
  ...card,
  fields: [...(card.fields ?? []), ...fields],
})

/** Adds the buttons that show the guest's screen, if the user may see it. */
function appendScreenButtons(card: Answer, sid: string, { caller }: Context): Answer {
  if (!isRoleAtLeast(caller.role, 'operator')) return card

  const screens = listScreenCommands([{ guest: sid }], caller.language)
  const buttons = screens.map(({ line, label }) => commandButton(line, label))
  return buttons.length === 0 ? card : { ...card, actions: [...(card.actions ?? []), ...buttons] }
}

/**
 * Calls `describeGuest`, and adds any Quorum job that explains the guest's state, such as a reboot. While that job is
 * running, our advice is to follow it, unless the guest also has a real fault.
 */
async function describeWithJob(
  context: Context,
  clusterFacts: ClusterSituation,
  subject: ExplainedGuest,
  facts: WhyFacts,
): Promise<Answer> {
  const { services, caller } = context
  const renderContext = createRenderContext(services.strings, services.access, caller)
  const { sid, guest } = facts
  const offlineNodes = listAbsentNodes(clusterFacts.nodes)
  // The tasks are used to find the job that stopped the guest, so they only matter if it is off.
  const tasks = guest && isSwitchedOff(guest) ? facts.tasks : []
  const relatedJobs = await readOwnActs(context, {
    offlineNodes,
    sids: [sid],
    incidents: clusterFacts.incidents,
    tasks,
  })

  // Prefer a job on the guest itself, such as `vm reboot`, to one that took its node down.
  const nodeJob = guest && offlineNodes.includes(guest.node) ? relatedJobs.byNode.get(guest.node) : undefined
  const job = relatedJobs.bySid.get(sid) ?? nodeJob
  // Ignore the job during a backup, because `describeGuest` explains backups itself.
  if (!job || guest?.backup) {
    const card = describeGuest(clusterFacts, subject, facts, renderContext)
    return appendFields(card, await readLastJobFields(context, subject.vmid))
  }

  const ownAct = describeAct(job, caller.language)
  const card = describeGuest(clusterFacts, subject, { ...facts, ownAct }, renderContext)
  const hasFault =
    findReasons(facts).some(
      ({ code }) => severeReasons.includes(code) || code === 'halted' || code === 'start-failed',
    ) ||
    (facts.ceph && findCephOutage(facts.ceph, caller.language)?.state === 'failed')
  return isUnderWay(job) && !hasFault ? deferToJob(card, job, renderContext) : card
}

/** Returns the message for an error code, or `undefined` if there is none or it has placeholders we can't fill. */
function findErrorText(errors: object, code = ''): string | undefined {
  const says = (errors as Record<string, { says: string }>)[code]?.says
  return says === undefined || /\{\w+\}/.test(says) ? undefined : says
}

/** Finds the guest that the user typed. The result has no `guest` if HA still manages one that no longer exists. */
function findSubject(snapshot: HaSnapshot, typedGuest: string, cluster: string): ExplainedGuest {
  const isManaged = snapshot.managed.some(({ sid }) => sid === typedGuest || String(vmidOfSid(sid)) === typedGuest)
  if (isManaged) return findManaged(snapshot, typedGuest, cluster)

  const guest = findGuest(snapshot.guests, typedGuest, cluster)
  return { sid: sidOf(guest), vmid: guest.vmid, name: guest.name, title: guestTitle(guest), guest }
}
