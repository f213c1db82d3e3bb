/** Lists the guests whose backups have failed in an incident, for its title, chat message and "Back up" buttons. */
import { shortenList } from '../../../core/cards/name-list.ts'
import type { Incident } from '../incidents.ts'
import { hasProblem } from '../outage.ts'
import { affectedTitle, type RenderContext } from './incident-lines.ts'

interface FailedBackup {
  /** The guest's ID, such as `vm:100`. */
  guest: string
  name: string | undefined
  /** The error text from Proxmox. */
  reason: string
}

/** Returns the incident's guests whose backup has failed and hasn't succeeded since. */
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

const maxLines = 3
const maxReasonLength = 200

/** Returns one line per guest with the reason for its failure, or an empty string if no backup has failed. */
export function describeFailedBackups(incident: Incident, { language }: RenderContext): string {
  const failed = failedBackupsOf(incident)
  const lines = failed.map((backup) => `${affectedTitle(backup)}: ${backup.reason.slice(0, maxReasonLength)}`)
  return shortenList(lines, language, maxLines).join('\n')
}
