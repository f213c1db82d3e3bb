import { fill } from '../../../core/language.ts'
import type { Incident } from '../incidents.ts'
import { hasProblem } from '../outage.ts'
import { guestTitle, type Reader } from './incident-lines.ts'

interface FailedBackup {
  /** `vm:100`. */
  guest: string
  name: string | undefined
  /** Proxmox's own words. */
  reason: string
}

/** The guests of an incident whose last backup has failed. */
export function failedBackupsOf(incident: Incident): FailedBackup[] {
  const newest = new Map<string, FailedBackup>()
  for (const { event } of incident.timeline) {
    if (event?.kind !== 'backup.failed' || event.guest === undefined) continue
    newest.set(event.guest, { guest: event.guest, name: event.values?.name?.toString(), reason: event.raw ?? '' })
  }
  return [...newest.values()].filter(({ guest }) => hasProblem(incident, `backup ${guest}`))
}

const mostLines = 8
const longestReason = 200

/** A line for each guest with its reason; empty if no backup has failed. */
export function describeFailedBackups(incident: Incident, { words }: Reader): string {
  const failed = failedBackupsOf(incident)
  const lines = failed.slice(0, mostLines).map((one) => `${guestTitle(one)}: ${one.reason.slice(0, longestReason)}`)
  if (failed.length > mostLines) lines.push(fill(words.incidents.moreGuests, { count: failed.length - mostLines }))
  return lines.join('\n')
}
