/**
 * Finds out why a Proxmox task has failed. Its result is usually the error itself, but a failed backup ends with just
 * `job errors`, a migration with `migration aborted`, and a start with `QEMU exited with code 1`.
 * The cause is then searched for at the end of its log.
 */
import { findFailedStarts } from '../../core/evidence/failed-start.ts'
import { withoutQemuArguments } from '../../core/evidence/task-exit.ts'
import { bestEffort } from '../../core/observed.ts'
import { redact } from '../../core/redact.ts'
import type { CallOptions } from '../http/call-options.ts'
import type { Proxmox, Task } from '../port.ts'

type LogReader = Pick<Proxmox, 'taskLog'>

/** Results of backups, migrations and restores that do not name the cause. */
const vagueResultPattern = /^(?:job errors|migration aborted|migration problems|command '.*' failed: exit code \d+)$/
const errorLinePattern =
  /\bERROR\b|(?:^| : )error: |^(?:vma|zstd|lzop|gzip|tar): |Decoding error|^restore failed|affinity|not allowed on|[Ii]nsufficient free space|can't migrate/

/** The same for starts. Their cause is whatever QEMU, LXC or a script has printed, so only known noise is left out. */
const vagueStartPattern =
  /QEMU exited with code|startup for container '\d+' failed|^(?:start failed|hookscript error).*exit code \d+/
const startNoisePattern =
  /^\s*(?:OK)?$|^(?:TASK |WARN: |generating cloud-init|trying to acquire lock|stopping swtpm|swtpm_setup: Not overwriting)|: warning: /
/** LXC names its function and line, as in `run_buffer: 571 Script exited with status 2`. */
const lxcErrorPattern = /^\w+: \d+ /

const searchedLines = 50
const maxLines = 3

/** Why a task has failed: its result, and if that does not name the cause, first the errors in its log. */
export async function readTaskError(
  proxmox: LogReader,
  upid: string,
  exit: string,
  options?: CallOptions,
): Promise<string> {
  const isVagueStart = vagueStartPattern.test(exit)
  if (!isVagueStart && !vagueResultPattern.test(exit)) return exit
  try {
    let log = await proxmox.taskLog(upid, { start: 0, limit: searchedLines }, options)
    const start = log.total - searchedLines
    if (start > 0) log = await proxmox.taskLog(upid, { start, limit: searchedLines }, options)

    const errors = isVagueStart
      ? findStartErrors(log.lines)
      : log.lines.filter((line) => errorLinePattern.test(line) && !line.startsWith('TASK ERROR'))
    return [...errors.slice(0, maxLines), exit].join('\n')
  } catch {
    // The task has failed either way.
    return exit
  }
}

/** QEMU and scripts end with the cause. LXC begins with it, and goes on with each caller that has failed. */
function findStartErrors(log: readonly string[]): string[] {
  const lines = log.filter((line) => !startNoisePattern.test(line))
  const lxcIndex = lines.findIndex((line) => lxcErrorPattern.test(line))
  return lines.slice(lxcIndex === -1 ? -maxLines : Math.max(0, lxcIndex - 1)).map((line) => shortenMiddle(redact(line)))
}

/** QEMU quotes a whole option before it says what is wrong with it. */
const shortenMiddle = (line: string): string => line.replace(/^(.{50}).{10,}(.{110})$/, '$1…$2')

/** The error of a task from a list, ready to be shown. It does not wait long for the log. */
export async function readListedError(
  proxmox: LogReader,
  { upid, exit = '' }: Pick<Task, 'upid' | 'exit'>,
  options?: CallOptions,
): Promise<string> {
  return redact(await readTaskError(proxmox, upid, withoutQemuArguments(exit), { ...options, wait: 'probe' }))
}

/** For a job that leaves a start to Proxmox or HA: why it has failed, if that is known. @param since seconds on Proxmox's clock */
export async function readStartError(
  proxmox: LogReader & Pick<Proxmox, 'tasks'>,
  { node, vmid }: { node: string; vmid: number },
  since: number,
): Promise<string | undefined> {
  const listing = proxmox.tasks(node, { source: 'all', vmid, since: Math.floor(since) })
  const start = findFailedStarts(await bestEffort(listing, 'no cause is named', [])).get(vmid)
  return start && readListedError(proxmox, start)
}
