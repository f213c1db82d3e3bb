/**
 * Posts the new findings of the background health checks in the chat, so that each problem is announced once.
 *
 * Redis remembers which findings the channels know, and a round counter. The messages go into the outbox first, under
 * keys that contain this counter, and the counter is raised last. After a crash in between, the next round uses the
 * same keys and updates those messages instead of posting new ones. A snoozed finding is posted again when its snooze
 * ends. A finding that an incident or a job explains is held back; see explained.ts.
 *
 * A permanent snooze is stored by VMID. A guest that gets the VMID before the old finding is forgotten inherits it.
 */

import { amendText } from '../../core/cards/amend.ts'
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

/** A finding that returns sooner is not new. So a storage that crosses its limit every night is posted once. */
const forgetAfterMs = 1.5 * daySeconds * 1000

/** News of more checks share a card, as after an upgrade of Quorum that brings new checks. */
const maxCardsPerRound = 2

interface FinishedRound extends Circumstances {
  /** Findings that were last read before this may have been fixed since, so they wait until they are read again. */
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
  const heldSinceMsById: Record<string, number> = {}
  for (const listed of current) {
    const heldSinceMs = announced.heldSinceMsById?.[listed.id] ?? nowMs
    if (isExplained(listed, round, round.beganAtMs - heldSinceMs)) heldSinceMsById[listed.id] = heldSinceMs
  }
  const summary = { ...fullSummary, active: current.filter(({ id }) => !(id in heldSinceMsById)) }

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
        order: CardStage.final,
      })
    }
  }

  const postedEarlier = fullSummary.active.filter(({ id }) => id in announced.lastSeenAtMsById)
  const lastSeenAtMsById = Object.fromEntries(
    Object.entries(announced.lastSeenAtMsById).filter(([, seenAtMs]) => nowMs - seenAtMs < forgetAfterMs),
  )
  for (const { id } of [...summary.active, ...summary.snoozed, ...postedEarlier]) lastSeenAtMsById[id] = nowMs

  await removeEndedSnoozes(health, summary, report, lastSeenAtMsById)
  await health.saveAnnounced(cluster, { roundCount: announced.roundCount + 1, lastSeenAtMsById, heldSinceMsById })
}

/**
 * A snooze is over when its finding was posted again, or is forgotten: its VMID may come to mean another guest. What is
 * hidden for good stays so while its guest exists, even if another finding takes its place for a time.
 */
async function removeEndedSnoozes(
  health: DispatchServices['health'],
  { cluster, active, snoozes }: Summary,
  { ofGuests }: Report,
  lastSeenAtMsById: Announced['lastSeenAtMsById'],
): Promise<void> {
  const activeIds = new Set(active.map(({ id }) => id))
  const vmids = new Set(Object.keys(ofGuests).map((key) => key.split(' ')[0]))
  function isOver([id, untilMs]: [string, number]): boolean {
    const wasChangedMeanwhile = untilMs !== snoozes[id]
    if (wasChangedMeanwhile) return false

    const vmid = /^\S+ (\d+)(?:\/|$)/.exec(id)?.[1]
    if (untilMs === foreverMs && (vmid === undefined || vmids.has(vmid))) return false
    return activeIds.has(id) || !(id in lastSeenAtMsById)
  }

  if (!Object.entries(snoozes).some(isOver)) return
  await health.changeSnoozes(cluster, (current) =>
    Object.fromEntries(Object.entries(current).filter((snooze) => !isOver(snooze))),
  )
}

/** A card for each check that has news. The first check of a cluster finds all that has piled up, which goes on one card. */
function buildCardsByTopic(summary: Summary, announced: Announced, locale: Locale): [topic: string, card: Message][] {
  const strings = texts[locale.language]
  const isFirst = announced.roundCount === 0
  function isNews({ id, kind }: ListedFinding): boolean {
    if (id in summary.snoozes) return true
    // The watcher does not report all that was there before it began, but the test of the tokens does.
    if (isFirst) return kind !== failingToken
    const wasPosted = id in announced.lastSeenAtMsById
    return !wasPosted && !kind.isPostedElsewhere
  }

  const news = summary.active.filter(isNews)
  const groups = groupFindings(news, 'check')
  if (isFirst && groups.length > 1) {
    const card = healthCard(summary, locale)
    const hint = interpolate(strings.snoozeHint, { check: summary.active.at(-1)!.check.id })
    return [['all', amendText(card, (text) => `${text} ${hint}`)]]
  }

  const markAsNew = (card: Message): Message => ({
    ...card,
    title: interpolate(strings.titleOfNew, { title: card.title }),
  })
  const newsOnly = { ...summary, active: news, snoozed: [], unknowns: [], guestReadings: [], fileSystemReadings: {} }
  if (groups.length > maxCardsPerRound)
    return [['all', markAsNew(healthCard({ ...newsOnly, signals: undefined }, locale))]]

  return groups.map((group) => {
    const { check } = group[0]!
    return [check.id, markAsNew(checkCard(newsOnly, check, locale))]
  })
}
