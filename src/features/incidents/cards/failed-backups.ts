import { shortenList } from '../../../core/cards/name-list.ts'
import type { Incident } from '../incidents.ts'
import { hasProblem } from '../outage.ts'
import { affectedTitle, type RenderContext } from './incident-lines.ts'

interface FailedBackup {
  /** `vm:100`. */
  guest: string
  name: string | undefined
  /** Proxmox's own words. */
  reason: string
}

/** The guests of an incident whose last backup has failed. */
export function failedBackupsOf(incident: Incident): FailedBackup[] {
  const newestByGuest = new Map<string, FailedBackup>()
  for (const { event } of incident.timeline) {
    if (event?.kind !== 'backup.failed' || event.guest === undefined) continue
    newestByGuest.set(event.guest, {
      guest: event.guest,
      name: event.values?.name?.toString(),
      reason: event.raw ?? '',
    })
  }
  return [...newestByGuest.values()].filter(({ guest }) => hasProblem(incident, `backup ${guest}`))
}

const maxLines = 8
const maxReasonLength = 200

/** A line for each guest with its reason; empty if no backup has failed. */
export function describeFailedBackups(incident: Incident, { language }: RenderContext): string {
  const failed = failedBackupsOf(incident)
  const lines = failed.map((backup) => `${affectedTitle(backup)}: ${backup.reason.slice(0, maxReasonLength)}`)
  return shortenList(lines, language, maxLines).join('\n')
}
