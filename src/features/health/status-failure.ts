/**
 * Shortens the card of `status` during a failure to what a person on call needs: who is affected, what happens next, and what
 * to do. The sentences are those of the incident's own card, so the two cannot disagree.
 *
 * Every line that warns or is unknown stays. Programs go on reading all lines and the table of nodes.
 */

import { joinInSentence } from '../../core/cards/name-list.ts'
import { isSwitchedOff } from '../../core/evidence/guest-condition.ts'
import { hasLeftCluster } from '../../core/evidence/node-liveness.ts'
import { type Action, commandButton, type Field, type Message, optionalField } from '../../core/message.ts'
import type { Guest, Node } from '../../proxmox/port.ts'
import { guestsStillDown } from '../incidents/affected.ts'
import { getGuestName } from '../incidents/cards/guest-sentences.ts'
import { incidentCard } from '../incidents/cards/incident-card.ts'
import type { RenderContext } from '../incidents/cards/incident-lines.ts'
import type { Incident } from '../incidents/incidents.ts'
import { isPowerCut } from '../incidents/power-cut.ts'
import { describeAbsences, type Line, type Texts } from './status-lines.ts'

interface Situation {
  /** Without those that are off on purpose. */
  downNodes: readonly Node[]
  cutOffNodes: readonly string[]
  guests: readonly Guest[]
  incidents: readonly Incident[]
  quorum: Line
}

/** Returns the card as it is unless a node is down or a critical incident is open. */
export function abridgeFailure(card: Message, situation: Situation, texts: Texts, context: RenderContext): Message {
  const { downNodes, incidents, quorum } = situation
  const { translate } = texts

  // The lead of the command tells of a power cut.
  const candidates = incidents.filter((open) => !isPowerCut(open))
  const incident =
    candidates.find(({ kind }) => kind === 'quorum.lost') ??
    candidates.find(({ node, kind }) => kind === 'node.lost' && downNodes.some(({ name }) => name === node)) ??
    candidates.find(({ severity }) => severity === 'critical')
  if (!incident && downNodes.length === 0) return card

  const title = incident && nameAffected(incident, situation, texts, context)
  const { title: incidentTitle, text, fields = [] }: Partial<Message> = incident ? incidentCard(incident, context) : {}
  const isTold = ({ name }: Field): boolean =>
    name === translate('incidents') && incident !== undefined && incidents.length === 1
  const notable = (card.fields ?? []).filter((field) => field.name === quorum.name || isNotable(field, texts))

  const abridged = {
    text: [title ? undefined : incidentTitle, text].filter(Boolean).join('\n'),
    fields: [
      ...fields.filter(({ weight }) => weight !== 'detail'),
      ...(title ? [] : describeDownNodes(situation, texts, context)),
      ...notable.filter((field) => !isTold(field)),
    ],
  }
  return { ...card, title: title ?? card.title, actions: listActions(incident, texts), abridged }
}

/** A title for the failure of one node in a cluster that has quorum. Anything worse keeps the title that lists the problems. */
function nameAffected(
  incident: Incident,
  { downNodes, cutOffNodes, quorum }: Situation,
  texts: Texts,
  context: RenderContext,
): string | undefined {
  const [node, ...others] = downNodes
  if (!node || others.length > 0 || !hasLeftCluster(node) || quorum.state === 'failed') return undefined

  const names = guestsStillDown(incident).map(getGuestName)
  if (incident.kind !== 'node.lost' || incident.node !== node.name || names.length === 0) return undefined

  const state = describeAbsences([node], cutOffNodes, texts).join()
  const values = { cluster: incident.cluster, state, guests: joinInSentence(names, context.language) }
  return texts.translate(names.length === 1 ? 'affectsOne' : 'affectsMany', values)
}

/** An incident takes some seconds to open, and a planned shutdown opens none, so these names come from Proxmox's list. */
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
      : translate('withGuests', { state, guests: joinInSentence(names, context.language) })
  })
  return optionalField(strings.labels.node, lines.join('\n'))
}

function isNotable({ value, tone, weight }: Field, { strings }: Texts): boolean {
  return value === strings.common.unknown || (tone !== 'good' && weight !== 'detail')
}

function listActions(incident: Incident | undefined, { translate, strings }: Texts): Action[] {
  const details = commandButton(incident ? `incident show ${incident.id}` : 'node list', translate('details'))
  if (incident?.state !== 'open') return [details]
  return [{ ...commandButton(`incident ack ${incident.id}`, strings.actions.ack), style: 'primary' }, details]
}
