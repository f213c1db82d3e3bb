/**
 * Reads why starts have failed, for the watcher. The list of tasks often says only `QEMU exited with code 1`.
 *
 * A task is listed in many polls, so its error is kept while it is. A new process reads the logs again.
 */
import { isFailedStart } from '../../core/evidence/failed-start.ts'
import { withoutQemuArguments } from '../../core/evidence/task-exit.ts'
import { redact } from '../../core/redact.ts'
import type { CallOptions } from '../../proxmox/http/call-options.ts'
import type { Proxmox, Task } from '../../proxmox/port.ts'
import { readListedError } from '../../proxmox/tasks/task-error.ts'

/** By UPID. */
export type StartErrors = Readonly<Record<string, string>>

/** Hundreds of starts can fail together. The others follow with the next lists. */
const maxLogsPerList = 5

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

export const getTaskError = ({ upid, exit = '' }: Task, errors: StartErrors | undefined): string =>
  errors?.[upid] ?? redact(withoutQemuArguments(exit))
