/**
 * Describes a period in which Quorum wasn't watching a cluster, for example because it was down. Used for a chat
 * message about that period and by the `recap` command.
 *
 * We missed any events during that time, so the text says what the uptimes reveal: which nodes and guests have
 * restarted since. It only claims that nothing has restarted for the nodes that we could read.
 */

import { andMore } from '../../core/cards/name-list.ts'
import { defineTexts, interpolate, type Locale } from '../../core/language.ts'
import { commandButton, type Message } from '../../core/message.ts'
import type { Template } from '../../core/placeholders.ts'
import { formatDuration, timestampMarkup } from '../../core/time.ts'
import type { MonitoringGap, NameSample } from './monitoring-gap.ts'

const en = {
  title: 'Quorum was not watching cluster {cluster} for {duration}',
  period: 'Quorum was not watching from {from} to {until}.',
  shutdown: 'Quorum itself began to shut the cluster down on {time}.',
  unknown: 'What has restarted since is unknown: the uptimes could not be read yet.',
  booted: 'Nodes that have restarted since: {names}.',
  noneBooted: 'No node has restarted since.',
  notBooted: 'Not restarted: {names}.',
  unread: 'Unknown for {names} and the guests there: offline or not reporting.',
  started: 'Guests that have restarted, or were started or migrated: {names}.',
  noneStarted: 'None of the guests that were seen running has restarted.',
  stopped: 'Ran before, and found stopped: {names}.',
  recap: 'What happened',
} as const

const texts = defineTexts({
  en,
  es: {
    title: 'Quorum no vigiló el clúster {cluster} durante {duration}',
    period: 'Quorum no vigiló desde el {from} hasta el {until}.',
    shutdown: 'El propio Quorum empezó a apagar el clúster el {time}.',
    unknown: 'Se desconoce qué se reinició desde entonces: aún no se pudieron leer los tiempos activos.',
    booted: 'Nodos que se reiniciaron desde entonces: {names}.',
    noneBooted: 'Ningún nodo se reinició desde entonces.',
    notBooted: 'Sin reinicio: {names}.',
    unread: 'Se desconoce para {names} y sus guests: fuera de línea o sin datos.',
    started: 'Guests que se reiniciaron, se iniciaron o se migraron: {names}.',
    noneStarted: 'Ninguno de los guests vistos en ejecución se reinició.',
    stopped: 'Estaban en ejecución y se encontraron detenidos: {names}.',
    recap: 'Qué pasó',
  },
})

/** Returns one sentence for the period, followed by one for each kind of restart. */
export function describeUnwatched({ fromMs, untilMs, restarts }: MonitoringGap, locale: Locale): string[] {
  const strings = texts[locale.language]
  const sentences = [
    interpolate(strings.period, { from: timestampMarkup(fromMs, locale), until: timestampMarkup(untilMs, locale) }),
  ]
  // `restarts` is `pending` or `unknown` until we have read the uptimes.
  if (typeof restarts === 'string') return [...sentences, strings.unknown]

  const addSentence = (
    template: Template<'names'>,
    { names, count = names.length }: Pick<NameSample, 'names'> & Partial<NameSample>,
  ) => {
    let nameList = names.join(', ')
    if (count > names.length) nameList += ` ${andMore(count - names.length, locale.language)}`
    if (count > 0) sentences.push(interpolate(template, { names: nameList }))
  }

  const { bootedNodes, readNodes, unreadNodes, runningCount, startedGuests, stoppedGuests } = restarts
  const boots = bootedNodes.map(({ name, atMs }) => `${name} (${timestampMarkup(atMs, locale)})`)
  if (boots.length > 0) addSentence(strings.booted, { names: boots })
  else if (unreadNodes.length > 0) addSentence(strings.notBooted, { names: readNodes })
  else sentences.push(strings.noneBooted)
  addSentence(strings.unread, { names: unreadNodes })

  addSentence(strings.started, startedGuests)
  if (startedGuests.count === 0 && runningCount > 0) sentences.push(strings.noneStarted)
  addSentence(strings.stopped, stoppedGuests)
  return sentences
}

/** Builds the chat message. `shutdownAtMs` is set if a shutdown by Quorum explains the period or its restarts. */
export function unwatchedCard(
  period: MonitoringGap,
  { cluster, shutdownAtMs }: { cluster: string; shutdownAtMs?: number | undefined },
  locale: Locale,
): Message {
  const strings = texts[locale.language]
  const lines = describeUnwatched(period, locale)
  if (shutdownAtMs !== undefined)
    lines.splice(1, 0, interpolate(strings.shutdown, { time: timestampMarkup(shutdownAtMs, locale) }))

  // Cut the time to whole minutes, as in `2026-03-01T14:05Z`.
  const since = `${new Date(period.fromMs).toISOString().slice(0, 16)}Z`
  return {
    title: interpolate(strings.title, { cluster, duration: formatDuration((period.untilMs - period.fromMs) / 1000) }),
    state: shutdownAtMs === undefined ? 'warning' : 'info',
    text: lines.join('\n'),
    actions: [commandButton(`recap since:${since}`, strings.recap)],
  }
}
