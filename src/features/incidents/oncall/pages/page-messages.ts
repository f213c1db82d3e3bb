/**
 * Builds the messages of the `page` command, which sends a colleague an urgent notification. `page ana the NAS is down`
 * results in a status message for the sender, and a direct message and push notification for Ana.
 *
 * The status message has one line per delivery method (chat, ntfy or Pushover). We only show the page as failed once
 * every method has failed and none is still being retried.
 */
import { defineTexts, defineTranslation, interpolate, type Language } from '../../../../core/language.ts'
import { type Action, commandButton, type Field, type Message, optionalField } from '../../../../core/message.ts'
import type { Strings } from '../../../../core/ports.ts'
import { formatDuration } from '../../../../core/time.ts'
import { awaitsTaker, describePagedRequest, type RoleRequest } from '../../../../orders/flow/role-request-cards.ts'
import { notificationText } from '../../cards/incident-lines.ts'
import type { Notification } from '../../incidents.ts'
import { serviceNames } from '../push/describe-push.ts'
import type { PushMessage } from '../push/push.ts'
import { handoverTexts, headDirectMessage, headStatusCard } from './handover-messages.ts'
import type { PageRequest, PageState } from './pages.ts'

const en = {
  waiting: 'Paging {person}: not acknowledged yet',
  acknowledged: '{person} acknowledged the page',
  failed: '{person} could not be paged',
  revoked: 'Page from {who} to {person} ended: one of them was removed from the team',
  resolved: 'Page from {who} to {person} ended: the incident is resolved',
  expired: 'Page from {who} to {person} expired: not acknowledged within an hour',
  runInChat: 'To run it, press the button in the chat.',
  failedText: 'Call {person} by phone, or page somebody else.',
  others: 'Who else is on call',
  button: 'Acknowledged after {time}, in the direct message.',
  pushover: 'Acknowledged after {time}, in Pushover.',
  unconfirmed: 'Not confirmed yet: {to} ({how})',
  incoming: '{who} is paging you',
  answered: 'You acknowledged the page from {who}',
  noReason: 'No reason was given.',
  quoted: '“{text}”',
  reason: 'Reason',
  incident: 'Incident',
  delivery: 'Delivery',
  showIncident: 'Show incident',
} as const

const es = defineTranslation(en, {
  waiting: 'Avisando a {person}: aún no responde',
  acknowledged: '{person} reconoció el aviso',
  failed: 'No se pudo avisar a {person}',
  revoked: 'El aviso de {who} a {person} terminó: se quitó del equipo a una de las dos personas',
  resolved: 'El aviso de {who} a {person} terminó: el incidente está resuelto',
  expired: 'El aviso de {who} a {person} venció: no se reconoció en una hora',
  runInChat: 'Para ejecutarlo, presiona el botón en el chat.',
  failedText: 'Llama a {person} por teléfono, o avisa a otra persona.',
  others: 'Quién más está de guardia',
  button: 'Lo reconoció en {time}, en el mensaje directo.',
  pushover: 'Lo reconoció en {time}, en Pushover.',
  unconfirmed: 'Aún sin confirmar: {to} ({how})',
  incoming: '{who} te necesita',
  answered: 'Reconociste el aviso de {who}',
  noReason: 'No indicó el motivo.',
  quoted: '«{text}»',
  reason: 'Motivo',
  incident: 'Incidente',
  delivery: 'Entrega',
  showIncident: 'Ver incidente',
})

const texts = defineTexts({ en, es })

interface RenderContext {
  language: Language
  strings: Strings
}

/** A way to deliver a page. `person` means a direct message in the chat. */
type NotifyMethod = Exclude<Notification['how'], 'pager'>

/**
 * Builds the sender's status message, which shows the handover's progress or whether the page is acknowledged, still
 * waiting or undeliverable.
 */
export function writeStatusCard(page: PageState, context: RenderContext): Message {
  const { byName, personName, isHandover } = page.request
  // The card has the reason as a field, so its command line leaves it out.
  const line = isHandover ? `page ${personName} handover:true` : `page ${personName}`
  return { ...describeStatus(page, context), request: { by: byName, line } }
}

function describeStatus(page: PageState, context: RenderContext): Message {
  const { request, ack } = page
  const strings = texts[context.language]
  const person = request.personName

  const methods: NotifyMethod[] = request.accounts.length > 0 ? ['person', ...request.services] : [...request.services]
  const results = methods.map((how) => ({ how, result: findResult(how, page) }))
  const deliveries = results.map(({ how, result }) =>
    result ? notificationText(result, context) : describeUnconfirmed(how, person, context),
  )
  const fields: Field[] = [
    ...optionalField(strings.reason, quoteReason(request, context.language)),
    ...optionalField(strings.incident, request.incident?.titles[context.language]),
    { name: strings.delivery, value: deliveries.join('\n') },
  ]

  const hasFailed = results.every(({ result }) => result?.result === 'failed' && !result.problem?.isRetried)
  // A handover has its own title and state, unless it is still pending and couldn't be delivered.
  if (request.isHandover && (page.outcome || !hasFailed)) return { ...headStatusCard(page, context.language), fields }

  if (ack && !request.isHandover) {
    const text = interpolate(strings[ack.via], { time: formatDuration((ack.atMs - request.atMs) / 1000) })
    return { title: interpolate(strings.acknowledged, { person }), state: 'ok', text, fields }
  }

  if (page.outcome) return { ...headEndedPage(page, context.language), fields }
  if (!hasFailed) return { title: interpolate(strings.waiting, { person }), state: 'waiting', fields }

  return {
    title: interpolate(strings.failed, { person }),
    state: 'failed',
    text: interpolate(strings.failedText, { person }),
    fields,
    actions: [commandButton('oncall who', strings.others)],
  }
}

/** Builds the title and state of an ordinary page that has ended without an acknowledgement. */
function headEndedPage({ request, outcome }: PageState, language: Language): Message {
  const reason = outcome === 'revoked' || outcome === 'resolved' ? outcome : 'expired'
  const title = interpolate(texts[language][reason], { who: request.byName, person: request.personName })
  return { title, state: reason === 'resolved' ? 'info' : 'warning' }
}

/**
 * Returns the latest result for a delivery method, or `undefined` if there is none yet. A success supersedes any
 * failure, and a final failure supersedes one that was retried.
 */
function findResult(method: NotifyMethod, { notifications }: PageState): Notification | undefined {
  const methodNotifications = notifications.filter(({ how }) => how === method)
  return (
    methodNotifications.find(({ result }) => result === 'delivered') ??
    methodNotifications.find(({ problem }) => !problem?.isRetried) ??
    methodNotifications[0]
  )
}

function describeUnconfirmed(method: NotifyMethod, to: string, { language, strings }: RenderContext): string {
  const how = method === 'person' ? strings.incidents.directMessage : serviceNames[method]
  return interpolate(texts[language].unconfirmed, { to, how })
}

const quoteReason = ({ text }: PageRequest, language: Language): string | undefined =>
  text === undefined ? undefined : interpolate(texts[language].quoted, { text })

/**
 * Builds the recipient's direct message. It has an Acknowledge or Accept button while an answer is expected.
 * @param roleRequest the request that sent the page, which is then shown with its own button
 */
export function writeDirectMessage(
  page: PageState,
  { language, strings }: RenderContext,
  roleRequest?: RoleRequest,
): Message {
  const { request, ack } = page
  const { byName: who, incident } = request
  const labels = texts[language]

  const reason = quoteReason(request, language)
  const fields = optionalField(labels.incident, incident?.titles[language])
  const actions: Action[] = incident ? [commandButton(`incident show ${incident.id}`, labels.showIncident)] : []

  if (request.isHandover) {
    const head = headDirectMessage(page, language)
    if (reason !== undefined) head.text = reason
    return { ...head, fields, actions: [...(head.actions ?? []), ...actions] }
  }

  if (roleRequest) {
    const message = describePagedRequest(roleRequest, language)
    if (awaitsTaker(roleRequest) && !ack) actions.unshift({ id: 'ack', label: strings.actions.ack })
    return { ...message, fields, actions: [...(message.actions ?? []), ...actions] }
  }

  if (page.outcome && !ack) return { ...headEndedPage(page, language), fields }

  if (!ack) actions.unshift({ id: 'ack', label: strings.actions.ack, style: 'primary' })
  return {
    title: interpolate(ack ? labels.answered : labels.incoming, { who }),
    state: ack ? 'ok' : 'waiting',
    text: reason ?? labels.noReason,
    fields,
    actions,
  }
}

/** Builds the push notification. A page is meant to wake someone up, so it always has the highest severity. */
export function writePushMessage({ request, roleRequest }: PageState, language: Language): Omit<PushMessage, 'id'> {
  const { byName, text, incident, isHandover } = request
  const strings = texts[language]
  const title = isHandover ? handoverTexts[language].toColleague.pending : strings.incoming
  const lines = [text ?? (isHandover ? handoverTexts[language].acceptInChat : strings.noReason)]
  if (roleRequest !== undefined) lines.push(strings.runInChat)
  if (incident) lines.push(`${strings.incident}: ${incident.titles[language]}`)

  return { title: interpolate(title, { who: byName }), text: lines.join('\n'), severity: 'critical' }
}
