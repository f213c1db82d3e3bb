/**
 * The `down` command, which reports which nodes and guests are down.
 *
 * Proxmox alone can't answer this. Its guest list keeps showing a failed node's last report for a while, and a guest
 * that crashed looks just like one that was stopped on purpose. So we query each node directly, and use Quorum's open
 * incidents to tell which guests were running before.
 *
 * A stopped guest is only reported as failed if an open incident lists it, its last start failed, or HA wants it
 * running and no Quorum job is working on it.
 */

import { z } from 'zod'
import { describeOutage } from '../src/cluster/ceph/storage-outages.ts'
import { vmidOfSid } from '../src/cluster/guests/ha-state.ts'
import { describeUnread } from '../src/cluster/guests/prediction.ts'
import { toStepButtons } from '../src/cluster/ha/prediction/dead-node-step.ts'
import { listSpareFields } from '../src/cluster/hosts/spare-nodes.ts'
import { asDetail } from '../src/core/cards/marks.ts'
import { joinFirstNames, shortenList } from '../src/core/cards/name-list.ts'
import { answer, defineCommand } from '../src/core/command.ts'
import type { Translate } from '../src/core/language.ts'
import { type Action, type Field, optionalField, type Tone } from '../src/core/message.ts'
import { readPermissions } from '../src/core/permissions.ts'
import type { OwnJob } from '../src/core/work/own-work.ts'
import { type DownFacts, readDownFacts } from '../src/features/health/down-facts.ts'
import type { ObservedGuest } from '../src/features/incidents/affected.ts'
import { getGuestName } from '../src/features/incidents/cards/guest-sentences.ts'
import {
  affectedTitle,
  createRenderContext,
  type RenderContext,
} from '../src/features/incidents/cards/incident-lines.ts'
import { describeSituation } from '../src/features/incidents/cards/incident-situation.ts'
import { titleWithAck } from '../src/features/incidents/cards/incident-title.ts'
import { describeNamedCauses } from '../src/features/incidents/faults/fault-card.ts'
import { describeUnseenBeginning } from '../src/features/incidents/faults/time-ranges.ts'
import type { Incident } from '../src/features/incidents/incidents.ts'
import { describeJob, listNodeActFields } from '../src/features/incidents/own-acts.ts'
import { examples, phrases, text } from './down.text.ts'

const maxLines = 5
const maxNames = 12
const maxIncidents = 5

interface ReplyContext extends RenderContext {
  translate: Translate<typeof text.en.strings>
}

export default defineCommand({
  role: 'viewer',
  risk: 'reads',
  permissions: [readPermissions.cluster, readPermissions.guests, readPermissions.nodes, readPermissions.storages],
  args: z.object({}),
  text,
  phrases,
  examples,
  async plan(planContext) {
    const { caller, translate, services } = planContext
    const context = { ...createRenderContext(services.strings, services.access, caller), translate }
    const facts = await readDownFacts(planContext, context)

    const problems = listProblems(facts, context)
    const card = {
      title: buildTitle(problems, facts, context),
      fields: buildFields(facts, context),
      actions: buildButtons(facts, context),
    }

    // Choose the reply's state, worst case first. `outage` is a storage outage.
    const isAnythingDown = facts.offlineNodes.length > 0 || facts.downGuests.length > 0
    if (!facts.isQuorate) return answer({ ...card, state: 'failed', text: translate('noQuorum') })
    if (isAnythingDown || facts.outage?.state === 'failed') return answer({ ...card, state: 'failed' })
    if (problems.length > 0) return answer({ ...card, state: 'warning' })
    return answer({ ...card, state: 'ok' })
  },
})

/** Returns a phrase for every kind of problem that we found. Open incidents only get one if nothing else is wrong. */
function listProblems(facts: DownFacts, { translate }: ReplyContext): string[] {
  const { nodeCount, unreachableNodes, cutOffNodes, downGuests, outage, leftIgnored, incidents } = facts
  const { unknown, unfamiliar, agentSilent, paused } = facts.groups
  const unknownCount = unknown.length + unfamiliar.length

  const problems: string[] = []
  if (!facts.isQuorate) problems.push(translate('quorumLost'))
  if (unreachableNodes.length > 0)
    problems.push(translate('offlineCount', { nodeCount, count: unreachableNodes.length }))
  if (cutOffNodes.length > 0) problems.push(translate('cutOffCount', { nodeCount, count: cutOffNodes.length }))
  if (downGuests.length > 0) problems.push(translate('failedCount', { count: downGuests.length }))
  if (outage) problems.push(outage.summary)
  if (facts.onRemovedNodes) problems.push(facts.onRemovedNodes.problem)
  if (unknownCount > 0) problems.push(translate('unknownCount', { count: unknownCount }))
  if (agentSilent.length > 0) problems.push(translate('agentSilentCount', { count: agentSilent.length }))
  if (paused.length > 0) problems.push(translate('pausedCount', { count: paused.length }))
  // `leftIgnored` is set if `cluster shutdown` has left guests that HA still ignores.
  if (leftIgnored) problems.push(leftIgnored.summary)
  if (!facts.tasks.isKnown) problems.push(translate('tasksUnknown'))
  if (problems.length === 0 && incidents.length > 0)
    problems.push(translate('incidentCount', { count: incidents.length }))
  return problems
}

function buildTitle(problems: readonly string[], facts: DownFacts, { translate }: ReplyContext): string {
  const { nodeCount, guestCount, groups } = facts
  const verdict =
    problems.join(', ') || translate('allUp', { nodeCount, runningCount: groups.running.length, guestCount })
  return verdict.charAt(0).toUpperCase() + verdict.slice(1)
}

/** Builds the fields of the reply. A group of nodes or guests only gets a field if it has something to report. */
function buildFields(facts: DownFacts, context: ReplyContext): Field[] {
  const { groups, explainingJobs, outage, tasks, lateNodes, onRemovedNodes } = facts
  const { translate, strings } = context
  const lateGuests = groups.unknown.filter(({ node }) => lateNodes.includes(node))
  const unreachedGuests = groups.unknown.filter(({ node }) => !lateNodes.includes(node))

  return [
    ...tonedField(translate('nodes'), facts.unreachableNodes.join(', '), 'bad'),
    ...tonedField(translate('cutOff'), facts.cutOffNodes.join(', '), 'bad'),
    ...tonedField(translate('runningCutOff'), listGuests(groups.runningCutOff, context), 'warning'),
    ...listNodeActFields(explainingJobs, context.language),
    ...tonedField(translate('failed'), listGuests(groups.failed, context), 'bad'),
    ...tonedField(translate('frozen'), listGuests(groups.frozen, context), 'bad'),
    ...tonedField(translate('broken'), listWithStatus(groups.broken, context), 'bad'),
    ...tonedField(translate('silent'), listGuests(groups.silent, context), 'bad'),
    ...optionalField(strings.labels.storage, outage && describeOutage(outage)),
    ...optionalField(translate('cause'), describeNamedCauses(facts.faults, context)),
    ...tonedField(translate('unknown'), listGuests(unreachedGuests, context), 'unknown'),
    ...optionalField(strings.ha.outlook.labels.next, facts.forecast),
    ...facts.deadNodeAdvice.fields,
    ...tonedField(strings.guests.removedNode.label, onRemovedNodes?.value ?? '', 'warning'),
    ...tonedField(translate('late'), listGuests(lateGuests, context), 'unknown'),
    ...tonedField(translate('unfamiliar'), listWithStatus(groups.unfamiliar, context), 'unknown'),
    ...tonedField(translate('agentSilent'), listGuests(groups.agentSilent, context), 'warning'),
    ...tonedField(translate('paused'), listGuests(groups.paused, context), 'warning'),
    ...tonedField('HA', facts.leftIgnored?.text ?? '', 'warning'),
    ...tonedField(translate('busy'), listGuests(groups.busy, context), 'busy'),
    ...tonedField(translate('inJob'), listWithJob(groups.inJob, explainingJobs.bySid, context), 'busy'),
    ...tonedField(translate('inBackup'), listGuests(groups.inBackup, context), 'busy'),
    ...optionalField(strings.common.warning, !tasks.isKnown && describeUnread(tasks.reason, strings)),
    ...listSpareFields(facts.spares, strings),
    ...optionalField(translate('requested'), listWithJob(groups.requested, explainingJobs.bySid, context)).map(
      asDetail,
    ),
    ...optionalField(translate('stopped'), listGuests(groups.stopped, context)).map(asDetail),
    ...optionalField(translate('incidents'), listIncidents(facts.incidents, context)),
  ]
}

function buildButtons(facts: DownFacts, context: ReplyContext): Action[] {
  const { translate } = context
  const { offlineNodes, downGuests, groups, deadNodeAdvice } = facts
  // If an incident has left guests stopped, reuse its Start button, so that both cards offer the same step.
  const incidentSteps = facts.incidents.flatMap((incident) => describeSituation(incident, context).commands)
  const startSteps = incidentSteps.filter(({ line }) => /^(?:vm|ct) start /.test(line))
  const nodeSteps = offlineNodes.map((name) => ({ line: `why ${name}`, label: translate('why', { name }) }))
  const guestSteps = [...downGuests, ...groups.agentSilent].map(({ guest, name }) => ({
    line: `why ${vmidOfSid(guest)}`,
    label: translate('why', { name }),
  }))
  const resumeSteps = groups.paused.map(({ guest, name }) => ({
    line: `vm resume ${vmidOfSid(guest)}`,
    label: translate('resume', { name }),
  }))
  return toStepButtons([...deadNodeAdvice.steps, ...startSteps, ...nodeSteps, ...guestSteps, ...resumeSteps])
}

/** Returns a field with a tone such as `bad` or `warning`, or no field if `value` is empty. */
const tonedField = (name: string, value: string, tone: Tone): Field[] => (value === '' ? [] : [{ name, value, tone }])

const formatGuest = (guest: ObservedGuest, { translate }: ReplyContext): string =>
  translate('guest', { guest: affectedTitle(guest), node: guest.node })

const joinGuestLines = (lines: readonly string[], { language }: ReplyContext): string =>
  shortenList(lines, language, maxLines).join('\n')

/** Lists a few guests on a line each. Many guests share one line for each node, so that the card fits a phone. */
function listGuests(guests: readonly ObservedGuest[], context: ReplyContext): string {
  if (guests.length <= maxLines) return guests.map((guest) => formatGuest(guest, context)).join('\n')

  const guestsByNode = Map.groupBy(guests, ({ node }) => node)
  const namesPerNode = Math.ceil(maxNames / guestsByNode.size)
  const lines = [...guestsByNode].map(([node, nodeGuests]) => {
    const names = joinFirstNames(nodeGuests.map(getGuestName), context.language, namesPerNode)
    return context.translate('guest', { guest: names, node })
  })
  return joinGuestLines(lines, context)
}

function listWithStatus(guests: readonly ObservedGuest[], context: ReplyContext): string {
  const lines = guests.map((guest) => {
    const status = guest.condition === 'start-failed' ? context.strings.ha.outlook.startFailed : guest.listedStatus
    return `${formatGuest(guest, context)}: ${status}`
  })
  return joinGuestLines(lines, context)
}

function listWithJob(
  guests: readonly ObservedGuest[],
  jobsBySid: ReadonlyMap<string, OwnJob>,
  context: ReplyContext,
): string {
  const lines = guests.map((guest) => {
    // `guest.guest` is the guest's HA ID, such as `vm:100`.
    const job = jobsBySid.get(guest.guest)!
    return `${formatGuest(guest, context)}: ${describeJob(job, context.language)}`
  })
  return joinGuestLines(lines, context)
}

function listIncidents(incidents: readonly Incident[], context: RenderContext): string {
  const lines = incidents.map((incident) => {
    const title = titleWithAck(incident, context)
    return `${title} (\`incident show ${incident.id}\`) ${describeUnseenBeginning(incident, context)}`.trim()
  })
  return shortenList(lines, context.language, maxIncidents).join('\n')
}
