/**
 * Formats the results of the background checks that detect hung guests, for `vm show`, the health check and incident
 * reports.
 *
 * Proxmox reports a hung VM as `running`, so Quorum regularly checks two "signals" from inside each guest: its QEMU
 * guest agent, and a probe (a configured TCP port or URL). This file describes whether a guest responds to them, as in
 * "Answers: yes, to its probe at 14:02", and how many guests are monitored.
 */
import { sidOf } from '../../../cluster/guests/ha-state.ts'
import { isWorking, judgeGuest } from '../../../core/evidence/guest-condition.ts'
import { defineTexts, interpolate, type Locale } from '../../../core/language.ts'
import type { Field } from '../../../core/message.ts'
import { formatDuration, timestampMarkup } from '../../../core/time.ts'
import type { Guest } from '../../../proxmox/port.ts'
import { type ClusterSignals, findVerdict, staleAfterMs, type UnwatchedReason } from './signals.ts'

const texts = defineTexts({
  en: {
    name: 'Answers',
    answers: { probe: 'yes, to its probe at {time}', agent: 'yes, through its guest agent at {time}' },
    silent: { probe: 'no: its probe has failed since {time}', agent: 'no answer from its guest agent since {time}' },
    unknown: 'unknown: no guest agent or probe has answered lately',
    withoutAgent: '{answers}; its guest agent does not',
    notAsked: 'No worker has asked the guests lately, so it is unknown whether they answer.',
    coverage: 'Running guests watched for answers: {watchedCount} of {count}.',
    by: { probe: 'By probe: {count}, every minute.', agent: 'By guest agent: {count}, about every {time}.' },
    unwatched: 'Not watched: {reasons}.',
    reasons: {
      excluded: '{count} left out in quorum.yaml',
      'no-signal': '{count} without an agent or probe that has ever answered',
      'not-asked': '{count} not asked yet',
      'old-proxmox': '{count} on Proxmox VE before 9, which need a probe',
      privilege: '{count} for which the token lacks VM.GuestAgent.Audit',
      unread: '{count} whose agent or probe could not be asked',
    },
  },
  es: {
    name: 'Responde',
    answers: { probe: 'sí, a su sonda ({time})', agent: 'sí, por su agente QEMU ({time})' },
    silent: { probe: 'no: su sonda falla desde {time}', agent: 'su agente QEMU no responde desde {time}' },
    unknown: 'no se sabe: ningún agente QEMU ni sonda respondió últimamente',
    withoutAgent: '{answers}; su agente QEMU no',
    notAsked: 'Ningún worker consultó a los guests últimamente, así que no se sabe si responden.',
    coverage: 'Guests en ejecución cuya respuesta se vigila: {watchedCount} de {count}.',
    by: { probe: 'Por sonda: {count}, cada minuto.', agent: 'Por agente QEMU: {count}, más o menos cada {time}.' },
    unwatched: 'Sin vigilar: {reasons}.',
    reasons: {
      excluded: '{count} por exclusión en quorum.yaml',
      'no-signal': '{count} sin un agente o una sonda que haya respondido alguna vez',
      'not-asked': '{count} aún sin consultar',
      'old-proxmox': '{count} en Proxmox VE anterior a 9, donde hace falta una sonda',
      privilege: '{count} porque al token le falta VM.GuestAgent.Audit',
      unread: '{count} cuyo agente o sonda no se pudo consultar',
    },
  },
})

/**
 * Builds the "Answers" field, which says whether a running guest responds. Returns an empty list if there is nothing to
 * show, for example because the guest is stopped. If monitoring is active but has no recent result for the guest, the
 * field says "unknown" and has no tone.
 */
export function describeAnswers(
  signals: ClusterSignals | undefined,
  guest: Pick<Guest, 'kind' | 'vmid' | 'status' | 'uptime'>,
  locale: Locale,
): Field[] {
  const verdict = findVerdict(signals, sidOf(guest), guest.uptime)
  const { name, answers, silent, unknown, withoutAgent } = texts[locale.language]
  if (!verdict) return isCurrent(signals) && isWorking(guest) ? [{ name, value: unknown }] : []

  const time = timestampMarkup(verdict.atMs, locale)
  // `judgeGuest` only returns the signal if the guest is running normally, and not if it is paused, for example.
  const condition = judgeGuest({ ...guest, signal: verdict.signal })
  if (condition === 'silent' || condition === 'agent-silent') {
    return [
      { name, value: interpolate(silent[verdict.by], { time }), tone: condition === 'silent' ? 'bad' : 'warning' },
    ]
  }
  if (condition !== 'answers') return []

  const answerText = interpolate(answers[verdict.by], { time })
  const value = verdict.agent === 'silent' ? interpolate(withoutAgent, { answers: answerText }) : answerText
  return [{ name, value, tone: 'good' }]
}

/** Returns whether the signals were saved recently, which means that a worker process is monitoring the guests. */
export const isCurrent = (signals: ClusterSignals | undefined): signals is ClusterSignals =>
  signals !== undefined && signals.nowMs - signals.savedAtMs <= staleAfterMs

/**
 * Returns sentences that say how many running guests are monitored, by which signal and how often, and why the others
 * aren't.
 */
export function describeSignalCoverage(signals: ClusterSignals | undefined, locale: Locale): string[] {
  const strings = texts[locale.language]
  if (!isCurrent(signals)) return [strings.notAsked]

  const { runningCount, watchedCounts, unwatchedCounts, agentRoundMs } = signals.coverage
  if (runningCount === 0) return []

  // Subtract the unwatched guests instead of adding up `watchedCounts`, which counts a guest with both signals twice.
  const watchedCount = Object.values(unwatchedCounts).reduce((remaining, count) => remaining - count, runningCount)
  const time = formatDuration(agentRoundMs / 1000)

  const sentences = [interpolate(strings.coverage, { watchedCount, count: runningCount })]
  if (watchedCounts.probe > 0) sentences.push(interpolate(strings.by.probe, { count: watchedCounts.probe }))
  if (watchedCounts.agent > 0) sentences.push(interpolate(strings.by.agent, { count: watchedCounts.agent, time }))
  return [...sentences, ...describeSignalGaps(signals, locale)]
}

/** Returns a sentence on how many guests aren't monitored and why, or an empty list if all of them are. */
export function describeSignalGaps(signals: ClusterSignals | undefined, { language }: Locale): string[] {
  const strings = texts[language]
  if (!isCurrent(signals)) return [strings.notAsked]

  const unwatched = Object.entries(signals.coverage.unwatchedCounts) as [UnwatchedReason, number][]
  const reasons = unwatched.map(([reason, count]) => interpolate(strings.reasons[reason], { count })).join('; ')
  return reasons === '' ? [] : [interpolate(strings.unwatched, { reasons })]
}
