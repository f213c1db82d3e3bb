/**
 * Posts the new findings of the background health checks in the chat, so that each problem (such as a missing backup)
 * is announced once rather than in every round of checks.
 *
 * A snoozed finding is posted again when its snooze ends. A finding that an incident or a job already explains is held
 * back (see `explained.ts`).
 *
 * Redis stores which findings have been announced, and a round counter. We queue the messages in the outbox under keys
 * derived from that counter, and only then increment it. If we crash in between, the next round uses the same keys, so
 * it updates those messages instead of posting duplicates.
 *
 * A permanent snooze is stored by VMID, so a new guest inherits it if it gets the VMID before we have forgotten the old
 * finding.
 */

import { CardStage } from '../../core/cards/outbox.ts'
import { interpolate, type Locale } from '../../core/language.ts'
import type { Message, Target } from '../../core/message.ts'
import type { DispatchServices } from '../../orders/events.ts'
import { checkCard, healthCard, type Summary, summarize } from './cards.ts'
import { daySeconds } from './check.ts'
import { failingToken } from './checks/tokens.ts'
import { type Circumstances, isExplained } from './explained.ts'
import type { Announced } from './health-store.ts'
import { foreverMs, groupFindings, type ListedFinding, type Report } from './report.ts'
import { texts } from './texts.ts'

export interface Channel extends Locale {
  target: Target
}

/**
 * A finding that reappears within this time isn't new. A storage that crosses its limit every night is posted only
 * once.
 */
const forgetAfterMs = 1.5 * daySeconds * 1000

/** If more checks than this have new findings, they share one message. This happens when an upgrade adds checks. */
const maxCardsPerRound = 2

interface FinishedRound extends Circumstances {
  /**
   * When the round began. Findings last read before then may have been fixed since, so they wait until they are reread.
   */
  beganAtMs: number
}

export async function announceFindings(
  services: Pick<DispatchServices, 'health' | 'outbox' | 'hash'>,
  cluster: string,
  report: Report,
  channels: readonly Channel[],
  round: FinishedRound,
): Promise<void> {
  const { health, outbox, hash } = services
  const fullSummary = await summarize(health, cluster, report)
  const announced = await health.announced(cluster)
  const nowMs = health.now()

  const current = fullSummary.active.filter(({ readAtMs }) => readAtMs >= round.beganAtMs)
  // Hold back the findings that an incident or a job explains, and remember since when.
  const heldSinceMsById: Record<string, number> = {}
  for (const listed of current) {
    const heldSinceMs = announced.heldSinceMsById?.[listed.id] ?? nowMs
    if (isExplained(listed, round, round.beganAtMs - heldSinceMs)) heldSinceMsById[listed.id] = heldSinceMs
  }
  const summary = { ...fullSummary, active: current.filter(({ id }) => !(id in heldSinceMsById)) }

  // Post the new findings in each channel. `topic` is a check's ID, or `all` for a combined message.
  for (const channel of channels) {
    const { target, language } = channel
    for (const [topic, message] of buildCardsByTopic(summary, announced, channel)) {
      const key = `h-${hash([cluster, target, topic, announced.roundCount])}`
      await outbox.put({
        key,
        target,
        language,
        cluster,
        message,
        seenAtSeconds: report.seenAtSeconds,
        stage: CardStage.final,
      })
    }
  }

  // Remember what has been announced, and forget the findings that we haven't seen for `forgetAfterMs`. `postedEarlier`
  // keeps a finding that is merely held back or wasn't reread from being forgotten and posted again.
  const postedEarlier = fullSummary.active.filter(({ id }) => id in announced.lastSeenAtMsById)
  const lastSeenAtMsById = Object.fromEntries(
    Object.entries(announced.lastSeenAtMsById).filter(([, seenAtMs]) => nowMs - seenAtMs < forgetAfterMs),
  )
  for (const { id } of [...summary.active, ...summary.snoozed, ...postedEarlier]) lastSeenAtMsById[id] = nowMs

  await removeEndedSnoozes(health, summary, report, lastSeenAtMsById)
  await health.saveAnnounced(cluster, { roundCount: announced.roundCount + 1, lastSeenAtMsById, heldSinceMsById })
}

/**
 * Removes a snooze once its finding has been posted again or forgotten, because its VMID may later belong to another
 * guest. A permanent snooze stays while its guest exists, even if a different finding replaces the snoozed one for a
 * while.
 */
async function removeEndedSnoozes(
  health: DispatchServices['health'],
  { cluster, active, snoozes }: Summary,
  { ofGuests }: Report,
  lastSeenAtMsById: Announced['lastSeenAtMsById'],
): Promise<void> {
  const activeIds = new Set(active.map(({ id }) => id))
  // The keys of `ofGuests` start with the VMID, so this is the set of guests that still exist.
  const vmids = new Set(Object.keys(ofGuests).map((key) => key.split(' ')[0]))
  function hasEnded([id, untilMs]: [string, number]): boolean {
    const wasChangedMeanwhile = untilMs !== snoozes[id]
    if (wasChangedMeanwhile) return false

    // Extract the VMID from a finding ID such as `backup-old 100` or `disk-unused 100/unused0`.
    const vmid = /^\S+ (\d+)(?:\/|$)/.exec(id)?.[1]
    if (untilMs === foreverMs && (vmid === undefined || vmids.has(vmid))) return false
    return activeIds.has(id) || !(id in lastSeenAtMsById)
  }

  if (!Object.entries(snoozes).some(hasEnded)) return
  await health.changeSnoozes(cluster, (current) =>
    Object.fromEntries(Object.entries(current).filter((snooze) => !hasEnded(snooze))),
  )
}

/**
 * Builds a message for each check that has new findings. Uses one message for all of them if there are too many, or if
 * several checks have findings in the cluster's first round, which finds everything that has piled up.
 */
function buildCardsByTopic(summary: Summary, announced: Announced, locale: Locale): [topic: string, card: Message][] {
  const strings = texts[locale.language]
  const isFirstRound = announced.roundCount === 0
  function shouldPost({ id, kind }: ListedFinding): boolean {
    // The finding is active, so its snooze has run out.
    if (id in summary.snoozes) return true
    // In the first round, also post the kinds that are normally posted elsewhere, because the cluster watcher doesn't
    // report everything that predates it. The token test does, so skip its findings.
    if (isFirstRound) return kind !== failingToken
    const wasPosted = id in announced.lastSeenAtMsById
    return !wasPosted && !kind.isPostedElsewhere
  }

  const newFindings = summary.active.filter(shouldPost)
  const groups = groupFindings(newFindings, 'check')
  if (isFirstRound && groups.length > 1) {
    const card = healthCard(summary, locale)
    const hint = interpolate(strings.snoozeHint, { check: summary.active.at(-1)!.check.id })
    return [['all', { ...card, text: card.text ? `${card.text} ${hint}` : hint }]]
  }

  const markAsNew = (card: Message): Message => ({
    ...card,
    title: interpolate(strings.titleOfNew, { title: card.title }),
  })
  // Show only the new findings, without the notes on what was snoozed or couldn't be checked.
  const summaryOfNewFindings = {
    ...summary,
    active: newFindings,
    snoozed: [],
    unknowns: [],
    guestReadings: [],
    fileSystemReadings: {},
  }
  if (groups.length > maxCardsPerRound)
    return [['all', markAsNew(healthCard({ ...summaryOfNewFindings, signals: undefined }, locale))]]

  return groups.map((group) => {
    const { check } = group[0]!
    return [check.id, markAsNew(checkCard(summaryOfNewFindings, check, locale))]
  })
}
