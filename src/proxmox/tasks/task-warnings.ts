/**
 * Collects the warnings of a successful Proxmox task, so that the job's chat card can show them.
 *
 * If a task's result is `WARNINGS: 2`, the warnings themselves are only in its log. Some tasks even report `OK` after a
 * partial failure. For example, deleting a VM can log `Could not remove disk` and continue.
 */
import { bestEffort } from '../../core/observed.ts'
import { redact } from '../../core/redact.ts'
import type { Proxmox } from '../port.ts'

/**
 * Matches Proxmox's warnings, which may start with a timestamp and `[node]`, and the lines that report a partial
 * failure in a task whose result is `OK`.
 */
const warningPattern =
  /^(?:[\d-]{10} [\d:]{8} )?(?:\[[\w.-]+\] )?(?:WARN|ERROR): |^Failed to update the container|^Could not remove disk|is still in use by linked clones|^(?:Starting|Stopping) (?:VM|CT) \d+ failed/
/**
 * Matches the UPIDs of tasks that can report `OK` after a partial failure, so we fetch their log again. For other tasks
 * with that result, the last log lines are enough.
 */
const hidesFailuresPattern = /:(?:resize|qmmove|move_volume|qmdestroy|vzdestroy|vzdump|startall|stopall):/
const separatorPattern = /^-{8,}$/
const searchedLineCount = 5000
const shownWarningCount = 5
const maxWarningLength = 600

/** Returns the warning at `index`, plus its details if they follow it between two lines of dashes. */
function withDetails(lines: readonly string[], index: number): string {
  if (!separatorPattern.test(lines[index + 1] ?? '')) return lines[index]!

  const rest = lines.slice(index + 2)
  const detailsEnd = rest.findIndex((line) => separatorPattern.test(line))
  return [lines[index], ...rest.slice(0, detailsEnd)].join('\n')
}

/** Returns what went wrong in a task that otherwise succeeded, in Proxmox's own words. */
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
    // Keep the tail too, because a long log doesn't fit on the page. Duplicates are removed below.
    lines = [...(page?.lines ?? []), ...logTail]
  }

  const matches = lines.flatMap((line, index) => (warningPattern.test(line) ? [withDetails(lines, index)] : []))
  const warnings = [...new Set(matches)].map((text) => redact(text).slice(0, maxWarningLength))

  // If we can't show all warnings, append the result (such as `WARNINGS: 7`) so that users know there are more.
  const isIncomplete = warnings.length === 0 || warnings.length > shownWarningCount
  const shown = warnings.slice(0, shownWarningCount)
  return exit !== 'OK' && isIncomplete ? [...shown, exit] : shown
}
