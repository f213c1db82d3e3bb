/**
 * Shortens the reply of the `status` command during a failure to what the person on call needs: who is affected, what
 * happens next, and what to do. We reuse the sentences from the incident's own chat message (card), so that the two
 * can't disagree.
 *
 * Every line with a warning or an unknown value is kept.
 */

import { toStepButtons } from '../../cluster/ha/prediction/dead-node-step.ts'
import { joinFewNames } from '../../core/cards/name-list.ts'
import { isSwitchedOff } from '../../core/evidence/guest-condition.ts'
import { hasLeftCluster } from '../../core/evidence/node-liveness.ts'
import { type Action, type Field, type Message, maxButtons, optionalField } from '../../core/message.ts'
import type { Guest, Node } from '../../proxmox/port.ts'
import { guestsStillDown } from '../incidents/affected.ts'
import { countGuests, getGuestName } from '../incidents/cards/guest-sentences.ts'
import { wholeIncidentCard } from '../incidents/cards/incident-card.ts'
import type { RenderContext } from '../incidents/cards/incident-lines.ts'
import { describeSituation } from '../incidents/cards/incident-situation.ts'
import { withAck } from '../incidents/cards/incident-title.ts'
import { isScreenStep } from '../incidents/cards/screen-buttons.ts'
import type { Incident } from '../incidents/incidents.ts'
import { isPowerCut } from '../incidents/power-cut.ts'
import type { DeadNodeAdvice } from './dead-nodes.ts'
import { describeAbsences, type Line, type Texts } from './status-lines.ts'

interface Situation {
  /** The nodes that are down, except those that are switched off on purpose. */
  downNodes: readonly Node[]
  cutOffNodes: readonly string[]
  guests: readonly Guest[]
  incidents: readonly Incident[]
  quorum: Line
  deadNodeAdvice: DeadNodeAdvice
}

/**
 * Returns a card about the failure if a node is down or a critical incident is open. Otherwise returns `overview`, the
 * card of the whole cluster.
 */
export function focusOnFailure(overview: Message, situation: Situation, texts: Texts, context: RenderContext): Message {
  const { downNodes, incidents, quorum, deadNodeAdvice } = situation
  const { translate } = texts

  // Pick the most important incident. Skip power cuts, which the command already shows in a notice at the top.
  const candidates = incidents.filter((candidate) => !isPowerCut(candidate))
  const incident =
    candidates.find(({ kind }) => kind === 'quorum.lost') ??
    candidates.find(({ node, kind }) => kind === 'node.lost' && downNodes.some(({ name }) => name === node)) ??
    candidates.find(({ severity }) => severity === 'critical')
  if (!incident && downNodes.length === 0) return overview

  // Lead with the incident's own text. If the title can't name the affected guests, list the down nodes with theirs.
  const title = incident && buildAffectedTitle(incident, situation, texts, context)
  const card: Partial<Message> = incident ? wholeIncidentCard(incident, context) : {}
  const { title: incidentTitle, text, fields = [] } = card
  // The list of incidents adds nothing if we are already describing the only one.
  const isRedundant = ({ name }: Field): boolean =>
    name === translate('incidents') && incident !== undefined && incidents.length === 1
  const notable = (overview.fields ?? []).filter((field) => field.name === quorum.name || isNotable(field, texts))
  const downNodeFields = title ? [] : describeDownNodes(situation, texts, context)

  return {
    title: title ?? overview.title,
    state: overview.state,
    text: [title ? undefined : incidentTitle, text].filter(Boolean).join('\n'),
    fields: [
      ...fields.filter(({ weight }) => weight !== 'detail'),
      ...downNodeFields,
      ...(incident ? [] : deadNodeAdvice.fields),
      ...notable.filter((field) => !isRedundant(field)),
    ],
    actions: listActions(incident, deadNodeAdvice, texts, context),
  }
}

/**
 * Returns a title that lists the affected guests, if a single node has failed and the cluster has quorum. For anything
 * worse it returns `undefined`, so that the card keeps the title that lists the problems.
 */
function buildAffectedTitle(
  incident: Incident,
  { downNodes, cutOffNodes, quorum }: Situation,
  texts: Texts,
  context: RenderContext,
): string | undefined {
  const [node, ...others] = downNodes
  if (!node || others.length > 0 || !hasLeftCluster(node) || quorum.state === 'failed') return undefined

  const down = guestsStillDown(incident)
  const names = down.map(getGuestName)
  if (incident.kind !== 'node.lost' || incident.node !== node.name || names.length === 0) return undefined

  const state = describeAbsences([node], cutOffNodes, texts).join()
  // The text below names the guests too, so only count them if there are more than two.
  const guests = down.length > 2 ? countGuests(down, context) : joinFewNames(names, context.language)
  const values = { cluster: incident.cluster, state, guests }
  return withAck(texts.translate(names.length === 1 ? 'affectsOne' : 'affectsMany', values), incident, context)
}

/**
 * Lists the nodes that are down, with their guests. We take those from Proxmox's list, because an incident takes a few
 * seconds to open and a planned shutdown doesn't open one.
 */
function describeDownNodes(
  { downNodes, cutOffNodes, guests }: Situation,
  texts: Texts,
  context: RenderContext,
): Field[] {
  const { translate, strings } = texts
  const lines = downNodes.map((node) => {
    const state = describeAbsences([node], cutOffNodes, texts).join()
    const hosted = guests.filter((guest) => guest.node === node.name && !guest.template && !isSwitchedOff(guest))
    const names = hosted.map(({ name, vmid }) => name || String(vmid))
    return names.length === 0
      ? state
      : translate('withGuests', { state, guests: joinFewNames(names, context.language) })
  })
  return optionalField(strings.labels.node, lines.join('\n'))
}

/** Returns whether a line stays in the short reply: it is unknown, or is neither good news nor small print. */
function isNotable({ value, tone, weight }: Field, { strings }: Texts): boolean {
  return value === strings.common.unknown || (tone !== 'good' && weight !== 'detail')
}

/** Returns the buttons: Acknowledge, the steps that the incident's own card offers, and the details. */
function listActions(
  incident: Incident | undefined,
  { steps: nodeSteps }: DeadNodeAdvice,
  { translate, strings }: Texts,
  context: RenderContext,
): Action[] {
  const acknowledge =
    incident?.state === 'open' ? [{ line: `incident ack ${incident.id}`, label: strings.actions.ack }] : []
  const incidentSteps = incident
    ? describeSituation(incident, context).commands.filter((step) => !isScreenStep(step))
    : []
  const stepsByLine = new Map([...acknowledge, ...nodeSteps, ...incidentSteps].map((step) => [step.line, step]))
  const details = { line: incident ? `incident show ${incident.id}` : 'node list', label: translate('details') }
  return toStepButtons([...[...stepsByLine.values()].slice(0, maxButtons - 1), details])
}
