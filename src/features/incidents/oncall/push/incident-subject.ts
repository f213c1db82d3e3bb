/**
 * Adapts an incident to the `PushSubject` interface, through which the push queue finds out what to show on the phone,
 * whether it should still ring, and where to record the result.
 *
 * With Pushover, a user can acknowledge the notification on their phone, which we learn by polling its "receipt". That
 * also acknowledges the incident. If the user has lost their role, the phone stops ringing and the receipt is ignored.
 */
import type { Severity } from '../../../../core/cluster-events.ts'
import type { Message } from '../../../../core/message.ts'
import type { Identity } from '../../../../core/roles.ts'
import { timestampsAsText } from '../../../../core/time.ts'
import { wholeIncidentCard } from '../../cards/incident-card.ts'
import type { RenderContext } from '../../cards/incident-lines.ts'
import { escalationSeverity } from '../../faults/urgency.ts'
import { type Incident, type Incidents, isOngoing } from '../../incidents.ts'
import { findMaintenance } from '../../maintenance.ts'
import { writeEndMessage } from '../alerted.ts'
import type { Oncall } from '../oncall.ts'
import { type Directory, isResponder } from '../responders.ts'
import type { PushMessage } from './push.ts'
import type { PushSubject } from './push-steps.ts'

/** Looks up details of the person who receives a push notification. */
export interface Recipients {
  /** Returns the language and time zone in which to format messages for the person. */
  renderContextOf(person: string): Promise<RenderContext>
  /** Returns the identity to record when the person acknowledges in Pushover. */
  identityOf(person: string): Identity
  directory: Directory
}

/** Shown in the audit trail in place of a chat channel when someone acknowledges through Pushover. */
export const receiptTarget = 'pushover:receipt'

/**
 * Returns the push subject for one alert of an incident, or `undefined` if the incident no longer exists.
 *
 * An incident can alert several times, and `alerts` says which time is meant. Each alert has its own notifications, so
 * `isWaiting` becomes false when there is a newer one, and an old receipt can't acknowledge it.
 */
export async function readIncidentSubject(
  { id, alerts, person }: { id: string; alerts: number; person: string },
  incidents: Incidents,
  { renderContextOf, identityOf, directory }: Recipients,
  oncall: Pick<Oncall, 'windows' | 'now'>,
): Promise<PushSubject | undefined> {
  const incident = await incidents.get(id)
  if (!incident) return undefined

  const isInMaintenance = findMaintenance(incident, await oncall.windows(), oncall.now()) !== undefined
  const isCurrent = incident.state === 'open' && incident.alerts === alerts && isOngoing(incident) && !isInMaintenance
  return {
    isWaiting: isCurrent && (await isResponder(person, incident.cluster, directory)),
    async write() {
      const card = wholeIncidentCard(incident, await renderContextOf(person))
      return toPushMessage(card, incident, escalationSeverity(incident))
    },
    record: (notification) => incidents.recordNotification(id, notification),
    acknowledge() {
      // `once` is a deduplication key, so that handling this receipt again after a crash records nothing new.
      const once = `receipt.${alerts}.${person}`
      return incidents.act(id, { kind: 'ack', by: identityOf(person), once }, { target: receiptTarget })
    },
  }
}

/** Returns the push subject for the end of an incident. It doesn't ring, and there is nothing to acknowledge. */
export async function readEndSubject(
  { id, person }: { id: string; person: string },
  incidents: Incidents,
  { renderContextOf, directory }: Recipients,
): Promise<PushSubject | undefined> {
  const incident = await incidents.get(id)
  if (!incident) return undefined

  return {
    isWaiting: incident.state === 'resolved' && (await isResponder(person, incident.cluster, directory)),
    write: async () => toPushMessage(writeEndMessage(incident, await renderContextOf(person)), incident, 'info'),
    // The timeline records who was asked to respond. The push queue logs a failure to send this message.
    record: async () => {},
    acknowledge: async () => {},
  }
}

/** Converts a chat message about the incident to plain text, leaving out the detail fields. */
function toPushMessage(card: Message, incident: Incident, severity: Severity): Omit<PushMessage, 'id'> {
  const { title, text = title, fields = [] } = card
  const lines = fields.filter(({ weight }) => weight !== 'detail').map(({ name, value }) => `${name}: ${value}`)

  return {
    title: toPlainText(`${incident.cluster}: ${title}`),
    text: toPlainText([text, ...lines].join('\n')),
    severity,
  }
}

const toPlainText = (text: string): string => timestampsAsText(text).replaceAll('`', '')
