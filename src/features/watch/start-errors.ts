/**
 * Reads from the task logs why guest starts have failed, for the cluster watcher. The task list itself often says only
 * `QEMU exited with code 1`.
 *
 * A task appears in many polls, so we cache its error for as long as it is listed. The cache is in memory, so a new
 * process reads the logs again.
 */
import { isFailedStart } from '../../core/evidence/failed-start.ts'
import { withoutQemuArguments } from '../../core/evidence/task-exit.ts'
import { redact } from '../../core/redact.ts'
import type { CallOptions } from '../../proxmox/http/call-options.ts'
import type { Proxmox, Task } from '../../proxmox/port.ts'
import { readListedError } from '../../proxmox/tasks/task-error.ts'

/** Error messages by task ID (UPID). */
export type StartErrors = Readonly<Record<string, string>>

/** How many logs we fetch per task list, since hundreds of starts can fail at once. The rest follow in later polls. */
const maxLogsPerList = 5

/** Returns the errors of the failed starts in `tasks`, reusing those that are already in `known`. */
export async function readStartErrors(
  proxmox: Pick<Proxmox, 'taskLog'>,
  tasks: readonly Task[],
  known: StartErrors,
  options: CallOptions,
): Promise<StartErrors> {
  const starts = tasks.filter(isFailedStart).sort((a, b) => b.starttime - a.starttime)
  const kept = starts.filter(({ upid }) => upid in known)
  const added = starts.filter(({ upid }) => !(upid in known)).slice(0, maxLogsPerList)

  const entries = [...kept, ...added].map(async (task) => [
    task.upid,
    known[task.upid] ?? (await readListedError(proxmox, task, options)),
  ])
  return Object.fromEntries(await Promise.all(entries))
}

/** Returns the error from the task's log if we have read it, or else the task's exit status with secrets removed. */
export const getTaskError = ({ upid, exit = '' }: Task, errors: StartErrors | undefined): string =>
  errors?.[upid] ?? redact(withoutQemuArguments(exit))
