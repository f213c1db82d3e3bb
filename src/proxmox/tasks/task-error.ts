/**
 * Finds out why a Proxmox task has failed. Its result is usually the error itself, but a failed backup ends with just
 * `job errors`, and a failed migration with `migration aborted`. The cause is then searched for at the end of its log.
 */
import type { Proxmox } from '../port.ts'

/** Results of backups, migrations and restores that do not name the cause. */
const vagueResultPattern = /^(?:job errors|migration aborted|migration problems|command '.*' failed: exit code \d+)$/
const errorLinePattern =
  /\bERROR\b|(?:^| : )error: |^(?:vma|zstd|lzop|gzip|tar): |Decoding error|^restore failed|affinity|not allowed on|[Ii]nsufficient free space|can't migrate/
const searchedLines = 50
const maxLines = 3

/** Why a task has failed: its result, and if that does not name the cause, first the errors in its log. */
export async function readTaskError(proxmox: Pick<Proxmox, 'taskLog'>, upid: string, exit: string): Promise<string> {
  if (!vagueResultPattern.test(exit)) return exit
  try {
    const { total } = await proxmox.taskLog(upid, { start: 0, limit: 1 })
    const { lines } = await proxmox.taskLog(upid, { start: Math.max(0, total - searchedLines), limit: searchedLines })
    const errors = lines.filter((line) => errorLinePattern.test(line) && !line.startsWith('TASK ERROR'))
    return [...errors.slice(0, maxLines), exit].join('\n')
  } catch {
    // The task has failed either way.
    return exit
  }
}
