/**
 * Computes who must have been notified about an incident by now. It sends nothing and has no timers, so every worker
 * gets the same answer, also after a crash.
 *
 * The escalation policy has steps for each severity. For example, with "person at once, next after 10 minutes", the
 * person on call is paged first, the next in the rotation 10 minutes later, and then one after the other every 10
 * minutes until somebody acknowledges. Each new alert of the incident starts the steps again.
 */
import type { OncallPlan } from '../../../cluster/access/oncall-plan.ts'
import { escalationSeverity, escalationSteps } from '../faults/urgency.ts'
import type { Incident } from '../incidents.ts'
import { findMaintenance, listMaintenance } from '../maintenance.ts'
import { isPowerCut, judgePowerCut } from '../power-cut.ts'
import type { Oncall, OncallMaintenanceWindow, Swap } from './oncall.ts'
import { listEscalationOrder, quietUntil } from './rotation.ts'

export interface Page {
  /** Made of incident, alert, step and recipient: the same page always has the same id, and is sent once. */
  id: string
  /** A name of `people`. Without one, the page goes to the incident's channels. */
  person?: string
}

export interface OncallContext {
  /** Milliseconds, the clock of incidents. */
  now: number
  plan: OncallPlan
  swaps: readonly Swap[]
  /** By their beginning. */
  windows: readonly OncallMaintenanceWindow[]
}

export async function readOncallContext(oncall: Oncall): Promise<OncallContext> {
  const [swaps, windows] = await Promise.all([oncall.swaps(), oncall.windows()])
  return { now: oncall.now(), plan: oncall.plan, swaps, windows }
}

/**
 * When the escalation of the last alert begins. Undefined during a maintenance window, a brief power cut, or quiet
 * hours unless the incident is critical. A window or quiet hours that covered the alert delay all steps. If they began
 * later, they only pause the steps, and those that have become due are taken at their end.
 */
export function escalationStart(incident: Incident, { now, plan, windows }: OncallContext): number | undefined {
  if (findMaintenance(incident, windows, now) || judgePowerCut(incident) === 'brief') return undefined

  let start = Date.parse(incident.alertedAt)
  for (const window of windows) {
    const hasHeldBack = window.from <= start && start < window.until && window.until <= now
    if (hasHeldBack && listMaintenance(incident, windows, window.until - 1).includes(window)) start = window.until
  }

  if (escalationSeverity(incident) === 'critical') return start
  const isQuietNow = quietUntil(now, plan) !== undefined
  if (isQuietNow) return undefined
  return quietUntil(start, plan) ?? start
}

/**
 * The escalation steps of an incident. A battery does not wait for later steps, so a critical power cut goes to the person on call
 * at once whatever the policy says, and an urgent one also to the pager, if the policy uses it at all.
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
 * Whether the channels have already seen this alert. The first one comes with the incident's card. In a power cut, the
 * automatic shutdown posts its own messages, except when an acknowledgement has expired.
 */
function isKnownInChannels(incident: Incident): boolean {
  if (!isPowerCut(incident)) return incident.alerts === 1
  return !incident.timeline.some(({ act, at }) => act?.kind === 'expired' && at === incident.alertedAt)
}

/** Reminders are at least this far apart. */
const minReminderIntervalMs = 5 * 60_000

/**
 * The notifications that are due for an open incident: those of the configured escalation steps, then reminders to the
 * people on call in turn until somebody acknowledges it. Of missed reminders only the newest is returned.
 */
export function pagesDue(incident: Incident, context: OncallContext): Page[] {
  const { now, plan, swaps } = context
  const start = incident.state === 'open' ? escalationStart(incident, context) : undefined
  if (start === undefined) return []

  const steps = listSteps(incident, plan)
  const people = listEscalationOrder(start, plan, swaps)
  const alertId = `${incident.id}.${incident.alerts}`
  const pages: Page[] = []
  const pagePerson = (step: number | string, index: number) => {
    const person = people[index % people.length]
    if (person !== undefined) pages.push({ id: `${alertId}.${step}.${slug(person)}`, person })
  }

  /** Index in `people` of the last person that a step reached. */
  let lastPagedIndex = 0
  for (const [i, { afterMs, notify }] of steps.entries()) {
    if (start + afterMs > now) continue
    const hasCard = afterMs === 0 && isKnownInChannels(incident)
    for (const method of notify) {
      if (method === 'person') pagePerson(i, 0)
      if (method === 'next') {
        lastPagedIndex += 1
        pagePerson(i, lastPagedIndex)
      }
      if (method === 'channel' && !hasCard) pages.push({ id: `${alertId}.${i}.channel` })
    }
  }

  const notifiesPeople = steps.some(({ notify }) => notify.includes('person') || notify.includes('next'))
  if (!notifiesPeople) return pages

  const lastStepMs = steps.at(-1)!.afterMs
  const intervalMs = Math.max(minReminderIntervalMs, lastStepMs - (steps.at(-2)?.afterMs ?? 0))
  const reminderNumber = Math.floor((now - start - lastStepMs) / intervalMs)
  if (reminderNumber >= 1) pagePerson(`again${reminderNumber}`, lastPagedIndex + reminderNumber)
  return pages
}

const slug = (person: string) => person.replaceAll(/[^\p{L}\p{N}_-]/gu, '_')
