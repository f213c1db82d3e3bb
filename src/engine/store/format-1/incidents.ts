/**
 * Converts incidents from format 1, the first layout of Quorum's data. Also converts the cursor that marks which
 * cluster events have already been turned into incidents.
 *
 * The exported functions throw for any other shape, so `readRecord` can try them on any record that fails the current
 * schema.
 */
import { z } from 'zod'
import { type Fields, rename } from './fields.ts'

const oldGuest = z.looseObject({ state: z.string(), alone: z.boolean().optional() })
const oldIncident = z.looseObject({
  kind: z.string(),
  subject: z.string(),
  troubles: z.array(z.unknown()),
  affected: z.array(oldGuest),
})

/**
 * Incident kinds for which format 1 used the node as the subject. They get a new subject, because otherwise a failure
 * of the node itself would now be merged into them.
 */
const kindsAboutGuests = ['guest.move-failed', 'guest.error', 'guest.no-target', 'guest.stuck']
const guestStates: Readonly<Record<string, string>> = { hit: 'down', fine: 'running' }

export function upgradeIncident(value: unknown): Fields {
  const incident = oldIncident.parse(value)
  const upgraded = rename(incident, { troubles: 'problems', quiet: 'isNotice' })
  upgraded.affected = incident.affected.map(upgradeGuest)
  if (kindsAboutGuests.includes(incident.kind)) upgraded.subject = incident.subject.replace(/^node /, 'guests on ')
  return upgraded
}

/**
 * Converts an affected guest. Format 1 stored no HA state: it marked non-HA guests as `alone`, and only listed HA
 * guests whose requested state was `started`.
 */
function upgradeGuest({ alone, ...guest }: z.output<typeof oldGuest>): Fields {
  const state = guestStates[guest.state] ?? guest.state
  return alone ? { ...guest, state } : { haState: 'started', ...guest, state }
}

export function upgradeIncidentCursor(value: unknown): Fields {
  return { ...z.strictObject({ cursor: z.number() }).parse(value), pending: [] }
}
