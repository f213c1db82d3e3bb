/**
 * The parts that the guards for erasing a volume and for starting a guest have in common.
 *
 * A guard refuses by throwing. If a user may decide instead, it returns a `Danger`. A plan shows its dangers and asks
 * for confirmation (`withDangers`). The job stores their keys and runs the guard again right before its request, where
 * any other danger stops it (see guarded-client.ts).
 */
import { joinInSentence, shortenList } from '../../../core/cards/name-list.ts'
import type { CommonPlanContext, JobPlan, Warning } from '../../../core/command.ts'
import { findHiddenLists } from '../../../core/evidence/hidden-lists.ts'
import { interpolate, type Language } from '../../../core/language.ts'
import { describeReason, type Reason } from '../../../core/observed.ts'
import type { OwnWork } from '../../../core/work/own-work.ts'
import type { Guest } from '../../../proxmox/port.ts'
import type { ConfigContext, UnreadGuest } from '../config/config-cache.ts'
import { guestTitle } from '../guest.ts'
import { guardTexts } from './texts.ts'

export interface Danger {
  /** Identifies the danger between a plan and its job, such as `address 10.0.0.5`. Jobs store it. */
  key: string
  /** A sentence for the user. Omitted if the plan already has a field that names the danger. */
  text?: string
}

export interface GuardContext extends ConfigContext {
  /** A plan only reads what it has time for, and leaves the rest to its job. */
  stage: 'plan' | 'job'
  language: Language
  /** The pools whose guests we may name to the user. Undefined if the user's role isn't limited. */
  pools: readonly string[] | undefined
  /** Lists Quorum's other unfinished jobs. Only a plan does, since a job would find itself. */
  work?: Pick<OwnWork, 'listUnfinished'>
}

export const toGuardContext = ({ proxmox, services, caller, signal }: CommonPlanContext): GuardContext => ({
  stage: 'plan',
  proxmox,
  configStore: services.configStore,
  work: services.work,
  language: caller.language,
  pools: caller.pools,
  signal,
})

export const mayName = ({ pools }: GuardContext, pool = ''): boolean => pools === undefined || pools.includes(pool)

/** Returns the guest's title, or "another guest" if the user's role is limited to pools that the guest isn't in. */
export const nameForUser = (context: GuardContext, guest: Guest): string =>
  mayName(context, guest.pool) ? guestTitle(guest) : guardTexts[context.language].otherGuest

const maxWarnings = 8

/** Returns the plan with a warning for each danger, and with a risk that makes the user confirm it. */
export function withDangers<Plan extends Pick<JobPlan, 'risk' | 'dangers'> & { warnings?: Warning[] }>(
  plan: Plan,
  dangers: readonly Danger[],
  language: Language,
): Plan {
  if (dangers.length === 0) return plan

  const texts = [...new Set(dangers.flatMap(({ text }) => text ?? []))]
  const keys = new Set([...(plan.dangers ?? []), ...dangers.map(({ key }) => key)])
  return {
    ...plan,
    warnings: [...shortenList(texts, language, maxWarnings), ...(plan.warnings ?? [])],
    dangers: [...keys].sort(),
    risk: plan.risk === 'destroys' ? 'destroys' : 'endangers',
  }
}

/** What a guard would have looked for in the guests that it couldn't read. */
type Topic = keyof typeof guardTexts.en.unread

/** Returns one danger for each node that has guests which we couldn't read. */
export function listUnreadDangers(context: GuardContext, topic: Topic, unread: readonly UnreadGuest[]): Danger[] {
  return [...Map.groupBy(unread, ({ guest }) => guest.node)].map(([node, onNode]) => {
    const names = [...new Set(onNode.map(({ guest }) => nameForUser(context, guest)))]
    const guests = joinInSentence(names, context.language)
    return { key: `unread ${topic} ${node}`, text: formatUnread(context, topic, guests, onNode[0]!.reason) }
  })
}

/** Returns a danger if Quorum's token can't see every guest, because finding nothing then proves nothing. */
export async function findHiddenGuests(context: GuardContext, topic: Topic): Promise<Danger[]> {
  const { proxmox, language, signal } = context
  const hidden = findHiddenLists(await proxmox.permissions({ signal })).find(({ list }) => list === 'guests')
  if (!hidden) return []

  const text = formatUnread(context, topic, guardTexts[language].hiddenGuests, hidden.reason)
  return [{ key: `hidden ${topic}`, text }]
}

const formatUnread = ({ language }: GuardContext, topic: Topic, guests: string, reason: Reason): string =>
  interpolate(guardTexts[language].unread[topic], { guests, reason: describeReason(reason, language) })
