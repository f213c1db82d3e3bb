/**
 * Collects the warnings of a Proxmox task that counts as successful, so that the job's message can show them.
 *
 * A task that ends with `WARNINGS: 2` has the texts only in its log. Some tasks even end with `OK` after a part has
 * failed: deleting a VM, for example, logs `Could not remove disk` and goes on.
 */
import { bestEffort } from '../../core/observed.ts'
import { redact } from '../../core/redact.ts'
import type { Proxmox } from '../port.ts'

/** Warnings of Proxmox, and the lines by which a task that ends with OK says that a part of it has failed. */
const warningPattern =
  /^(?:[\d-]{10} [\d:]{8} )?(?:\[[\w.-]+\] )?(?:WARN|ERROR): |^Failed to update the container|^Could not remove disk|is still in use by linked clones|^(?:Starting|Stopping) (?:VM|CT) \d+ failed/
/** These tasks can end with OK after a partial failure, so their log is read again. For others, its last lines are enough. */
const hidesFailuresPattern = /:(?:resize|qmmove|move_volume|qmdestroy|vzdestroy|vzdump|startall|stopall):/
const separatorPattern = /^-{8,}$/
const searchedLineCount = 5000
const shownWarningCount = 5
const maxWarningLength = 600

/** A warning may be followed by its details between two lines of dashes. */
function withDetails(lines: readonly string[], index: number): string {
  if (!separatorPattern.test(lines[index + 1] ?? '')) return lines[index]!

  const rest = lines.slice(index + 2)
  const detailsEnd = rest.findIndex((line) => separatorPattern.test(line))
  return [lines[index], ...rest.slice(0, detailsEnd)].join('\n')
}

/** Reads what went wrong in a task that counts as successful, in Proxmox's own words. */
export async function readTaskWarnings(
  proxmox: Pick<Proxmox, 'taskLog'>,
  { upid, exit, logTail }: { upid: string; exit: string; logTail: string[] },
): Promise<string[]> {
  let lines = logTail
  if (exit !== 'OK' || hidesFailuresPattern.test(upid)) {
    const page = await bestEffort(
      proxmox.taskLog(upid, { start: 0, limit: searchedLineCount }),
      'the end of the log is known, and the job reads its result back',
    )
    lines = [...(page?.lines ?? []), ...logTail]
  }

  const matches = lines.flatMap((line, index) => (warningPattern.test(line) ? [withDetails(lines, index)] : []))
  const warnings = [...new Set(matches)].map((text) => redact(text).slice(0, maxWarningLength))

  // The exit status, such as `WARNINGS: 7`, tells people that there is more than they see.
  const isIncomplete = warnings.length === 0 || warnings.length > shownWarningCount
  const shown = warnings.slice(0, shownWarningCount)
  return exit !== 'OK' && isIncomplete ? [...shown, exit] : shown
}
