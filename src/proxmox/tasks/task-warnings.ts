import { redact } from '../../core/redact.ts'
import type { Proxmox } from '../port.ts'

/** Warnings of Proxmox, and the lines by which a task that ends with OK says that a part of it has failed. */
const warningLine =
  /^(?:[\d-]{10} [\d:]{8} )?(?:\[[\w.-]+\] )?(?:WARN|ERROR): |^Failed to update the container|^Could not remove disk|is still in use by linked clones|^(?:Starting|Stopping) (?:VM|CT) \d+ failed/
/** For other tasks that end with OK, the lines that were read while they ran are enough. */
const hidesFailures = /:(?:resize|qmmove|move_volume|qmdestroy|vzdestroy|vzdump|startall|stopall):/
const rule = /^-{8,}$/
const searchedLineCount = 5000
const shownWarningCount = 5
const warningLength = 600

/** A warning may be followed by its details between two rules. */
function withDetails(lines: readonly string[], index: number): string {
  if (!rule.test(lines[index + 1] ?? '')) return lines[index]!
  const rest = lines.slice(index + 2)
  return [
    lines[index],
    ...rest.slice(
      0,
      rest.findIndex((line) => rule.test(line)),
    ),
  ].join('\n')
}

/** What went wrong in a task that counts as successful, in Proxmox's own words. */
export async function readTaskWarnings(
  proxmox: Pick<Proxmox, 'taskLog'>,
  { upid, exit, logTail }: { upid: string; exit: string; logTail: string[] },
): Promise<string[]> {
  let lines = logTail
  if (exit !== 'OK' || hidesFailures.test(upid)) {
    const page = await proxmox.taskLog(upid, { start: 0, limit: searchedLineCount }).catch(() => undefined)
    lines = [...(page?.lines ?? []), ...logTail]
  }
  const found = lines.flatMap((line, index) => (warningLine.test(line) ? [withDetails(lines, index)] : []))
  const warnings = [...new Set(found)].map((text) => redact(text).slice(0, warningLength))
  const isIncomplete = warnings.length === 0 || warnings.length > shownWarningCount
  const shown = warnings.slice(0, shownWarningCount)
  return exit !== 'OK' && isIncomplete ? [...shown, exit] : shown
}
