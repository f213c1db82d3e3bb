/**
 * Builds the chat messages for a handover, in which a user asks a colleague to take over an incident. There are three:
 *
 * - the status message that the sender sees, such as "Handover to Ana: not accepted yet"
 * - the colleague's direct message, with an Accept button
 * - a direct message that tells the sender that the colleague has accepted, or hasn't responded in time
 *
 * `page-messages.ts` adds the details to the first two, such as the reason and the incident's title.
 */
import { defineTexts, interpolate, type Language } from '../../../../core/language.ts'
import { type Action, type Message, optionalField, type State } from '../../../../core/message.ts'
import type { HandoverOutcome } from '../../incidents.ts'
import { handoverReminderMinutes, type PageState } from './pages.ts'

export const handoverTexts = defineTexts({
  en: {
    toSender: {
      pending: 'Handover to {person}: not accepted yet',
      accepted: '{person} accepted the handover',
      taken: 'Handover to {person} ended: somebody else has taken the incident',
      withdrawn: 'Handover to {person} ended: it was withdrawn or replaced',
      revoked: 'Handover to {person} ended: its sender or recipient was removed from the team',
      resolved: 'Handover to {person} ended: the incident is resolved',
    },
    toColleague: {
      pending: '{who} asks you to take over an incident',
      accepted: 'You accepted the handover from {who}',
      taken: 'Handover from {who} ended: somebody else has taken the incident',
      withdrawn: 'Handover from {who} ended: it was withdrawn or replaced',
      revoked: 'Handover from {who} ended: its sender or recipient was removed from the team',
      resolved: 'Handover from {who} ended: the incident is resolved',
    },
    staysYours: 'Until {person} accepts, the incident stays with you, and its alerts follow the usual rules.',
    unanswered: '{person} did not accept the handover within {minutes} minutes',
    askAnother: 'The incident is still yours. Call {person}, or hand it to somebody else.',
    accept: 'Accept',
    acceptInChat: 'To accept, press the button in the chat.',
    incident: 'Incident',
  },
  es: {
    toSender: {
      pending: 'Traspaso a {person}: aún no acepta',
      accepted: '{person} aceptó el traspaso',
      taken: 'El traspaso a {person} terminó: otra persona asumió el incidente',
      withdrawn: 'El traspaso a {person} terminó: fue retirado o reemplazado',
      revoked: 'El traspaso a {person} terminó: se quitó del equipo a quien lo envió o lo recibió',
      resolved: 'El traspaso a {person} terminó: el incidente está resuelto',
    },
    toColleague: {
      pending: '{who} te pide que asumas un incidente',
      accepted: 'Aceptaste el traspaso de {who}',
      taken: 'El traspaso de {who} terminó: otra persona asumió el incidente',
      withdrawn: 'El traspaso de {who} terminó: fue retirado o reemplazado',
      revoked: 'El traspaso de {who} terminó: se quitó del equipo a quien lo envió o lo recibió',
      resolved: 'El traspaso de {who} terminó: el incidente está resuelto',
    },
    staysYours: 'Hasta que {person} acepte, el incidente sigue a tu cargo, y sus alertas siguen las reglas de siempre.',
    unanswered: '{person} no aceptó el traspaso en {minutes} minutos',
    askAnother: 'El incidente sigue a tu cargo. Llama a {person}, o traspásalo a otra persona.',
    accept: 'Aceptar',
    acceptInChat: 'Para aceptar, presiona el botón en el chat.',
    incident: 'Incidente',
  },
})

const cardStates: Record<HandoverOutcome | 'pending', State> = {
  pending: 'waiting',
  accepted: 'ok',
  taken: 'info',
  withdrawn: 'info',
  revoked: 'warning',
  resolved: 'info',
}

/** Returns the handover's stage. Only an ordinary page has the outcome `expired`. */
const getStage = (outcome: PageState['outcome']): HandoverOutcome | 'pending' =>
  outcome === undefined || outcome === 'expired' ? 'pending' : outcome

/** Builds the title and state of the sender's status message, plus an explanation while the handover is pending. */
export function headStatusCard({ request, outcome }: PageState, language: Language): Message {
  const texts = handoverTexts[language]
  const values = { person: request.personName }
  const stage = getStage(outcome)

  const head: Message = { title: interpolate(texts.toSender[stage], values), state: cardStates[stage] }
  if (stage === 'pending') head.text = interpolate(texts.staysYours, values)
  return head
}

/** Builds the title and state of the colleague's message, plus the Accept button while the handover is pending. */
export function headDirectMessage({ request, outcome }: PageState, language: Language): Message {
  const texts = handoverTexts[language]
  const stage = getStage(outcome)
  const actions: Action[] = stage === 'pending' ? [{ id: 'ack', label: texts.accept, style: 'primary' }] : []
  return { title: interpolate(texts.toColleague[stage], { who: request.byName }), state: cardStates[stage], actions }
}

/** Builds the direct message to the sender: a reminder while the handover is pending, and its outcome afterwards. */
export function writeSenderNotice(page: PageState, language: Language): Message {
  const { personName: person, incident } = page.request
  const texts = handoverTexts[language]
  const fields = optionalField(texts.incident, incident?.titles[language])
  if (page.outcome) return { ...headStatusCard(page, language), fields }

  return {
    title: interpolate(texts.unanswered, { person, minutes: handoverReminderMinutes }),
    state: 'warning',
    text: interpolate(texts.askAnother, { person }),
    fields,
  }
}
