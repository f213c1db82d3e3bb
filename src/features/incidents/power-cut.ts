/**
 * Handles what is special about the incident for a power cut.
 *
 * Its events come from the UPS through NUT (Network UPS Tools) and not from Proxmox, so they keep arriving while the
 * nodes are off. The incident opens as soon as the UPS is on battery, but most cuts are over in seconds, so only a
 * later event notifies users.
 *
 * The "UPS rule" is the configured automation that shuts the cluster down in time. It supplies the text and buttons for
 * the incident's chat message (its card).
 */
import { defineTexts, type Language } from '../../core/language.ts'
import type { Field, Message } from '../../core/message.ts'
import { splitTimestamps, timestampMarkup } from '../../core/time.ts'
import type { RenderContext } from './cards/incident-lines.ts'
import type { Incident, IncidentEvent } from './incidents.ts'

export type PowerCutCard = Required<Pick<Message, 'title' | 'state' | 'text' | 'fields' | 'actions'>>

/** The current state of a power cut. The UPS rule writes the text, because only it knows what it will do next. */
export interface PowerCut {
  cards: Record<Language, PowerCutCard>
  /** When the countdown to the shutdown ends. See `Message.countdownEndsAt`. */
  countdownEndsAt?: string | undefined
}

export const isPowerCut = ({ kind }: Pick<Incident, 'kind'>): boolean => kind === 'ups.on-battery'

/** Returns whether the event means that the cluster is about to go down, or that we can no longer tell when it will. */
export const isUrgentPowerEvent = ({ kind }: Pick<IncidentEvent, 'kind'>): boolean =>
  kind === 'ups.countdown' || kind === 'ups.silent'

/** Returns whether the incident has an event from this UPS outage, which is identified by its start time. */
export const coversOutage = ({ timeline }: Incident, outage: string | number | undefined): boolean =>
  outage !== undefined && timeline.some(({ event }) => event?.values?.outage === outage)

/** Returns the events since the UPS last went on battery. One incident can cover several cuts in a row. */
export function listEventsSinceCut({ timeline }: Incident): IncidentEvent[] {
  const events = timeline.flatMap(({ event }) => event ?? [])
  return events.slice(events.findLastIndex(isPowerCut) + 1)
}

/** Returns how urgently the incident's latest power cut needs attention. */
export function judgePowerCut(incident: Incident): 'no-power-cut' | 'brief' | 'lasting' | 'urgent' {
  if (!isPowerCut(incident)) return 'no-power-cut'

  const events = listEventsSinceCut(incident)
  if (events.some(isUrgentPowerEvent)) return 'urgent'
  return events.some(({ kind }) => kind === 'ups.still-on-battery') ? 'lasting' : 'brief'
}

/**
 * Returns the UPS rule's part of the card, with times in the reader's time zone, or `undefined` for other incidents.
 */
export function readPowerCutCard({ powerCut }: Incident, context: RenderContext): PowerCutCard | undefined {
  if (!powerCut) return undefined

  const localizeTimestamps = (text: string): string =>
    splitTimestamps(text)
      .map((part) => (typeof part === 'string' ? part : timestampMarkup(part.seconds * 1000, context, part.style)))
      .join('')
  const card = powerCut.cards[context.language]
  const fields = card.fields.map((field) => ({ ...field, value: localizeTimestamps(field.value) }))
  return { ...card, text: localizeTimestamps(card.text), fields }
}

/**
 * Merges the UPS rule's text and fields into an incident's card. We do so even after a user has resolved the
 * incident, because the rule continues.
 */
export function addPowerCut(card: Message, incident: Incident, context: RenderContext): Message {
  const powerCutCard = readPowerCutCard(incident, context)
  if (!powerCutCard) return card

  const { state, text } = powerCutCard
  const fields = [...powerCutCard.fields, ...(card.fields ?? []), ...warnIfNobodyKnows(incident, context)]
  const mergedCard = { ...card, state, text, fields }
  const countdownEndsAt = incident.powerCut?.countdownEndsAt
  return countdownEndsAt === undefined ? mergedCard : { ...mergedCard, countdownEndsAt }
}

const oncallTexts = defineTexts({
  en: { name: 'On call', nobody: 'Nobody has been notified.' },
  es: { name: 'De guardia', nobody: 'No se ha avisado a nadie.' },
})

/** Returns a field if the cluster is about to shut down, and no notification has reached anybody. */
function warnIfNobodyKnows(incident: Incident, { language }: RenderContext): Field[] {
  const { name, nobody } = oncallTexts[language]
  const isKnown = incident.ack !== undefined || incident.timeline.some(({ told }) => told?.result === 'delivered')
  return !isKnown && judgePowerCut(incident) === 'urgent' ? [{ name, value: nobody }] : []
}

/**
 * Returns the cluster to store with the incident's card. Only the UPS rule's buttons need it, since other buttons get
 * it from the incident.
 */
export const findButtonCluster = (incident: Incident): string | undefined =>
  isPowerCut(incident) ? incident.cluster : undefined

const en = {
  'ups.on-battery': 'Power failed for {cluster}',
  'ups.still-on-battery': '{cluster} still runs on battery',
  'ups.countdown': 'The UPS rule calls for the shutdown of {cluster}',
  'ups.silent': 'The UPS of {cluster} stopped answering on battery',
  'ups.back': '{cluster} has mains power again',
  // These two aren't event kinds. They replace the usual texts if NUT orders a shutdown while the mains is on.
  'ups.ordered': 'NUT ordered a shutdown of {cluster}',
  'ups.order-ended': "NUT's order to shut down {cluster} no longer applies",
} as const

export const powerEventTexts = defineTexts({
  en,
  es: {
    'ups.on-battery': 'Falló la energía en {cluster}',
    'ups.still-on-battery': '{cluster} sigue con batería',
    'ups.countdown': 'La regla del UPS pide apagar {cluster}',
    'ups.silent': 'El UPS de {cluster} dejó de responder mientras usaba la batería',
    'ups.back': '{cluster} vuelve a tener energía de la red',
    'ups.ordered': 'NUT ordenó apagar {cluster}',
    'ups.order-ended': 'La orden de NUT de apagar {cluster} ya no se aplica',
  },
})
