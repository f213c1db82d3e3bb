/**
 * Converts incidents, and the position up to which cluster events were turned into incidents, from format 1 (the first
 * layout of Quorum's data). Each function throws for a value of another shape, so that `readRecord` can try it on any
 * record that fails the current schema.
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

/** Format 1 filed these under their node, where they would now take in a failure of the node itself. */
const kindsAboutGuests = ['guest.move-failed', 'guest.error', 'guest.no-target', 'guest.stuck']
const guestStates: Readonly<Record<string, string>> = { hit: 'down', fine: 'running' }

export function upgradeIncident(value: unknown): Fields {
  const incident = oldIncident.parse(value)
  const upgraded = rename(incident, { troubles: 'problems', quiet: 'isNotice' })
  upgraded.affected = incident.affected.map(upgradeGuest)
  if (kindsAboutGuests.includes(incident.kind)) upgraded.subject = incident.subject.replace(/^node /, 'guests on ')
  return upgraded
}

/** Format 1 kept no HA state. It marked guests without HA as `alone`, and listed others only if HA wanted them started. */
function upgradeGuest({ alone, ...guest }: z.output<typeof oldGuest>): Fields {
  const state = guestStates[guest.state] ?? guest.state
  return alone ? { ...guest, state } : { haState: 'started', ...guest, state }
}

export function upgradeIncidentCursor(value: unknown): Fields {
  return { ...z.strictObject({ cursor: z.number() }).parse(value), pending: [] }
}
