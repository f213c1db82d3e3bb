/**
 * Builds the chat messages for a UPS that has stopped reporting its status, or that has a warning such as a worn
 * battery.
 *
 * The UPS monitor calls this on every poll. Each message has a name that includes the time at which its problem began,
 * such as `silent-1700000000000`. The outbox, which delivers our chat messages, posts a name once and edits that
 * message from then on. An edit doesn't notify anyone, so when the UPS responds again we also post a second message.
 */
import { defineTexts, interpolate } from '../../../core/language.ts'
import { commandButton, type Message } from '../../../core/message.ts'
import { timestampMarkup } from '../../../core/time.ts'
import type { RenderContext } from '../../incidents/cards/incident-lines.ts'
import type { UpsSilence, UpsState, WarningAlert } from '../ups/outage.ts'
import { describeUpsFault, describeUpsWarning } from './texts.ts'

const en = {
  silent: 'The UPS of {cluster} gives no status',
  since: 'Since {time}, Quorum cannot tell whether the cluster has power.',
  onMains: 'It shuts nothing down because of that.',
  inOutage: 'The card about the power says what it does next.',
  back: 'The UPS of {cluster} answers again',
  backText: 'It had given no status for a while, from {time} on.',
  backNotice: 'The UPS of {cluster} answered again at {time}',
  warns: 'The UPS of {cluster} needs attention',
  over: 'A warning of the UPS of {cluster} has ended',
  overText: 'Until {time}, it was: {warning}',
  show: 'Show the UPS',
} as const

const texts = defineTexts({
  en,
  es: {
    silent: 'El UPS de {cluster} no informa su estado',
    since: 'Desde las {time}, Quorum no sabe si el clúster tiene energía.',
    onMains: 'No apaga nada por eso.',
    inOutage: 'La tarjeta sobre la energía dice qué hará ahora.',
    back: 'El UPS de {cluster} responde otra vez',
    backText: 'No informó su estado durante un tiempo, desde las {time}.',
    backNotice: 'El UPS de {cluster} volvió a responder a las {time}',
    warns: 'El UPS de {cluster} necesita atención',
    over: 'Terminó una advertencia del UPS de {cluster}',
    overText: 'Hasta las {time} era: {warning}',
    show: 'Ver el UPS',
  },
})

type MessagesByName = Record<string, Message>

/** Returns the messages to post or update for the current state, keyed by name. */
export function buildAlertMessages(state: UpsState, cluster: string, context: RenderContext): MessagesByName {
  const { silence, outage, alerts = [] } = state
  const situation = outage?.status.source === 'battery' ? 'inOutage' : 'onMains'
  const messages = silence ? buildSilenceMessages(silence, situation, cluster, context) : {}

  // Only include the warnings that have changed recently (`isOffered`).
  for (const alert of alerts.filter(({ isOffered }) => isOffered)) {
    messages[`${alert.warning.kind}-${alert.firstAtMs}`] = buildWarningMessage(alert, cluster, context)
  }
  return messages
}

function buildWarningMessage(
  { warning, phase, sinceMs }: WarningAlert,
  cluster: string,
  context: RenderContext,
): Message {
  const strings = texts[context.language]
  const text = describeUpsWarning(warning, context.language)
  if (phase !== 'over') {
    return {
      title: interpolate(strings.warns, { cluster }),
      state: 'warning',
      text,
      actions: [commandButton('ups', strings.show)],
    }
  }

  const time = timestampMarkup(sinceMs, context, 'time')
  return {
    title: interpolate(strings.over, { cluster }),
    state: 'ok',
    text: interpolate(strings.overText, { time, warning: text }),
  }
}

function buildSilenceMessages(
  { firstAtMs, sinceMs, fault, phase, backAtMs }: UpsSilence,
  situation: 'inOutage' | 'onMains',
  cluster: string,
  context: RenderContext,
): MessagesByName {
  const strings = texts[context.language]
  const name = `silent-${firstAtMs}`

  if (phase === 'alerted') {
    const { says, hint } = describeUpsFault(fault, context.language)
    const since = interpolate(strings.since, { time: timestampMarkup(sinceMs, context, 'time') })
    const text = [says, `${since} ${strings[situation]}`, hint].join('\n')
    return { [name]: { title: interpolate(strings.silent, { cluster }), state: 'warning', text } }
  }
  if (phase !== 'back' || backAtMs === undefined) return {}

  const text = interpolate(strings.backText, { time: timestampMarkup(firstAtMs, context, 'time') })
  const notice = interpolate(strings.backNotice, { cluster, time: timestampMarkup(backAtMs, context, 'time') })
  return {
    [name]: { title: interpolate(strings.back, { cluster }), state: 'ok', text },
    [`${name}-back`]: { title: notice, state: 'ok' },
  }
}
