/**
 * Computes who should have been notified (paged) about an incident by now. It sends nothing and has no timers, so every
 * worker process gets the same result, even after a crash.
 *
 * The escalation policy lists steps for each severity. For example, with `person` immediately and `next` after 10
 * minutes, we page the person on call first and the next in the rotation 10 minutes later. We then page one more person
 * every 10 minutes until someone acknowledges. The steps start over with each new alert, that is, whenever
 * `Incident.alerts` goes up. If somebody had acknowledged the incident, they then come before the person on call.
 */
import type { OncallPlan } from '../../../cluster/access/oncall-plan.ts'
import { escalationSeverity, escalationSteps } from '../faults/urgency.ts'
import { type Incident, isOngoing } from '../incidents.ts'
import { findMaintenance, listMaintenance } from '../maintenance.ts'
import { isPowerCut, judgePowerCut } from '../power-cut.ts'
import type { Oncall, OncallMaintenanceWindow, Swap } from './oncall.ts'
import { listEscalationOrder, quietUntil, sortResponders } from './rotation.ts'

export interface Page {
  /** Built from the incident, alert, step and recipient. It is stable, so callers can send each page only once. */
  id: string
  /** The name of the person to notify. If omitted, the page goes to the incident's chat channels. */
  person?: string
}

export interface OncallContext {
  /** The current time in milliseconds, on the clock that incidents use. */
  now: number
  plan: OncallPlan
  swaps: readonly Swap[]
  /** The maintenance windows, sorted by start time. */
  windows: readonly OncallMaintenanceWindow[]
}

export async function readOncallContext(oncall: Oncall): Promise<OncallContext> {
  const [swaps, windows] = await Promise.all([oncall.swaps(), oncall.windows()])
  return { now: oncall.now(), plan: oncall.plan, swaps, windows }
}

/**
 * Returns the time from which the delays of the escalation steps are counted, normally that of the latest alert.
 * Returns `undefined` while escalation is on hold: during a maintenance window, a brief power cut, or quiet hours
 * (unless the incident is critical). It is also on hold once the failure is over, since an incident can stay open for
 * minutes after that, for example while HA moves guests back.
 *
 * If the alert was raised during a window or quiet hours, all steps count from the end of that period. If the period
 * began later, it only pauses the steps, and those that became due run when it ends.
 */
export function escalationStart(incident: Incident, { now, plan, windows }: OncallContext): number | undefined {
  if (!isOngoing(incident)) return undefined
  if (findMaintenance(incident, windows, now) || judgePowerCut(incident) === 'brief') return undefined

  let start = Date.parse(incident.alertedAt)
  // Move the start past any finished maintenance window that was suppressing the alert.
  for (const window of windows) {
    const endedAfterCoveringStart = window.from <= start && start < window.until && window.until <= now
    if (endedAfterCoveringStart && listMaintenance(incident, windows, window.until - 1).includes(window))
      start = window.until
  }

  if (escalationSeverity(incident) === 'critical') return start
  const isQuietNow = quietUntil(now, plan) !== undefined
  if (isQuietNow) return undefined
  return quietUntil(start, plan) ?? start
}

/**
 * Returns the escalation steps for an incident. They come from the policy, except in a critical power cut, where the
 * UPS battery may not last until the later steps. We then page the person on call immediately. If the power cut is
 * urgent, we also move the external pager up, provided that the policy uses it.
 */
export function listSteps(incident: Incident, plan: OncallPlan): OncallPlan['policy']['critical'] {
  const steps = escalationSteps(incident, plan)
  if (!isPowerCut(incident) || incident.severity !== 'critical') return steps

  const immediate = steps.filter(({ afterMs }) => afterMs === 0).flatMap(({ notify }) => notify)
  const laterSteps = steps.filter(({ afterMs }) => afterMs > 0)
  if (!immediate.includes('person')) immediate.unshift('person')

  const isPagerLate = laterSteps.some(({ notify }) => notify.includes('pager'))
  if (isPagerLate && judgePowerCut(incident) === 'urgent') immediate.push('pager')
  return [{ afterMs: 0, notify: immediate }, ...laterSteps]
}

/**
 * Returns whether the channels have already seen the latest alert. The first alert arrives with the incident's own
 * message. In a power cut, the automatic shutdown posts its own messages, except when the alert is for an expired
 * acknowledgement.
 */
function isKnownInChannels(incident: Incident): boolean {
  if (!isPowerCut(incident)) return incident.alerts === 1
  return !incident.timeline.some(({ act, at }) => act?.kind === 'expired' && at === incident.alertedAt)
}

/** The minimum time between two reminders. */
const minReminderIntervalMs = 5 * 60_000

/**
 * Returns the pages that are due for an open incident, including any that were already sent: first those of the
 * escalation steps, then a reminder. Reminders go to the people in the rotation in turn until someone acknowledges.
 * Only the latest reminder is returned, so missed ones are skipped.
 * @param responders The people who may be alerted about the incident's cluster. The others have no turn, so skipping
 *   them delays nothing.
 * @param owner The person who last acknowledged the incident, if they may be alerted. They needn't be in the rotation.
 */
export function pagesDue(
  incident: Incident,
  context: OncallContext,
  responders: readonly string[],
  owner?: string,
): Page[] {
  const { now, plan, swaps } = context
  const start = incident.state === 'open' ? escalationStart(incident, context) : undefined
  if (start === undefined) return []

  const steps = listSteps(incident, plan)
  const onCall = sortResponders(responders, listEscalationOrder(start, plan, swaps))
  const people = owner === undefined ? onCall : [...new Set([owner, ...onCall])]
  const alertId = `${incident.id}.${incident.alerts}`
  const pages: Page[] = []
  const pagePerson = (step: number | string, index: number) => {
    const person = people[index % people.length]
    if (person !== undefined) pages.push({ id: `${alertId}.${step}.${slug(person)}`, person })
  }

  /** The index in `people` of the last person whom a step has paged. */
  let lastPagedIndex = 0
  // Collect the pages of each step that is due. `pager` is missing here, because `pager-sync.ts` handles it.
  for (const [i, { afterMs, notify }] of steps.entries()) {
    if (start + afterMs > now) continue
    const isAlreadyPosted = afterMs === 0 && isKnownInChannels(incident)
    for (const method of notify) {
      if (method === 'person') pagePerson(i, 0)
      if (method === 'next') {
        lastPagedIndex += 1
        pagePerson(i, lastPagedIndex)
      }
      if (method === 'channel' && !isAlreadyPosted) pages.push({ id: `${alertId}.${i}.channel` })
    }
  }

  const notifiesPeople = steps.some(({ notify }) => notify.includes('person') || notify.includes('next'))
  if (!notifiesPeople) return pages

  // After the last step, repeat at the interval between the last two steps.
  const lastStepMs = steps.at(-1)!.afterMs
  const intervalMs = Math.max(minReminderIntervalMs, lastStepMs - (steps.at(-2)?.afterMs ?? 0))
  const reminderNumber = Math.floor((now - start - lastStepMs) / intervalMs)
  // For example, with `person` at 0 and `next` at 10 minutes, reminder 1 goes to the third person at 20 minutes.
  if (reminderNumber >= 1) pagePerson(`again${reminderNumber}`, lastPagedIndex + reminderNumber)
  return pages
}

const slug = (person: string) => person.replaceAll(/[^\p{L}\p{N}_-]/gu, '_')
