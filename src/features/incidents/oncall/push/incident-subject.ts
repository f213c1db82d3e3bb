/**
 * Connects an incident to push notifications: what the phone shows, whether it should still ring, and where the result
 * is recorded.
 *
 * Pushover lets a person acknowledge on the phone, and reports that through a "receipt". It acknowledges the incident
 * if the person may do so; otherwise the timeline says why the alerts go on.
 */
import type { Identity } from '../../../../core/roles.ts'
import { timestampsAsText } from '../../../../core/time.ts'
import { incidentCard } from '../../cards/incident-card.ts'
import type { RenderContext } from '../../cards/incident-lines.ts'
import { escalationSeverity } from '../../faults/urgency.ts'
import type { Incident, Incidents } from '../../incidents.ts'
import { findMaintenance } from '../../maintenance.ts'
import type { Oncall } from '../oncall.ts'
import type { PushMessage } from './push.ts'
import type { PushSubject } from './push-steps.ts'

/** What a push notification needs to know about the person that it goes to. */
export interface Recipients {
  /** The person's language and time zone. */
  renderContextOf(person: string): Promise<RenderContext>
  /** The identity under which the person acknowledges in Pushover. */
  identityOf(person: string): Identity
}

interface Responders extends Recipients {
  mayAcknowledge(person: string, cluster: string): boolean
}

/** Where the audit trail says that an acknowledgement by a receipt was made. */
export const receiptTarget = 'pushover:receipt'

/** One alert of an incident. A later alert has notifications of its own, so a receipt of this one does not acknowledge it. */
export async function readIncidentSubject(
  { id, alerts }: Pick<Incident, 'id' | 'alerts'>,
  incidents: Incidents,
  { renderContextOf, identityOf, mayAcknowledge }: Responders,
  oncall: Pick<Oncall, 'windows' | 'now'>,
): Promise<PushSubject | undefined> {
  const incident = await incidents.get(id)
  if (!incident) return undefined

  const isInMaintenance = findMaintenance(incident, await oncall.windows(), oncall.now()) !== undefined
  return {
    isWaiting: incident.state === 'open' && incident.alerts === alerts && !isInMaintenance,
    write: async (person) => writeAlert(incident, await renderContextOf(person)),
    record: (notification) => incidents.recordNotification(id, notification),
    acknowledge(person) {
      const once = `receipt.${alerts}.${person}`
      if (mayAcknowledge(person, incident.cluster)) {
        return incidents.act(id, { kind: 'ack', by: identityOf(person), once }, { target: receiptTarget })
      }

      const problem = { fault: 'not-operator', isRetried: false } as const
      return incidents.recordNotification(id, { how: 'pushover', to: person, result: 'failed', problem, once })
    },
  }
}

/** The incident's card without its details, as plain text. */
function writeAlert(incident: Incident, context: RenderContext): Omit<PushMessage, 'id'> {
  const { title, text = title, fields = [] } = incidentCard(incident, context)
  const lines = fields.filter(({ weight }) => weight !== 'detail').map(({ name, value }) => `${name}: ${value}`)

  return {
    title: toPlainText(`${incident.cluster}: ${title}`),
    text: toPlainText([text, ...lines].join('\n')),
    severity: escalationSeverity(incident),
  }
}

const toPlainText = (text: string): string => timestampsAsText(text).replaceAll('`', '')
