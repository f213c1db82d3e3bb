/**
 * Finds out why a Proxmox task failed. Usually the task's result is the error itself, but a failed backup only reports
 * `job errors`, a migration `migration aborted`, and a start `QEMU exited with code 1`. In those cases, we search the
 * end of the task's log for the cause.
 */
import { findFailedStarts } from '../../core/evidence/failed-start.ts'
import { isTaskErrorLine, withoutQemuArguments } from '../../core/evidence/task-exit.ts'
import { bestEffort } from '../../core/observed.ts'
import { redact } from '../../core/redact.ts'
import type { CallOptions } from '../http/call-options.ts'
import type { Proxmox, Task } from '../port.ts'

type LogReader = Pick<Proxmox, 'taskLog'>

/** Matches the results of backups, migrations and restores that don't state the cause. */
const vagueResultPattern = /^(?:job errors|migration aborted|migration problems|command '.*' failed: exit code \d+)$/
/** Matches the log lines that state the cause: `ERROR` lines, errors from archive tools, and a few known messages. */
const errorLinePattern =
  /\bERROR\b|(?:^| : )error: |^(?:vma|zstd|lzop|gzip|tar): |Decoding error|^restore failed|affinity|not allowed on|[Ii]nsufficient free space|can't migrate/

/**
 * Matches such results for guest starts. The cause can be anything that QEMU, LXC or a script printed, so instead of
 * searching for errors we filter out known noise with `startNoisePattern`.
 */
const vagueStartPattern =
  /QEMU exited with code|startup for container '\d+' failed|^(?:start failed|hookscript error).*exit code \d+/
const startNoisePattern =
  /^\s*(?:OK)?$|^(?:TASK |WARN: |generating cloud-init|trying to acquire lock|stopping swtpm|swtpm_setup: Not overwriting)|: warning: /
/** Matches LXC errors, which start with a function and line: `run_buffer: 571 Script exited with status 2`. */
const lxcErrorPattern = /^\w+: \d+ /

const searchedLines = 50
const maxLines = 3

/** Returns why a task failed: its result (`exit`), preceded by up to three errors from its log if it is vague. */
export async function readTaskError(
  proxmox: LogReader,
  upid: string,
  exit: string,
  options?: CallOptions,
): Promise<string> {
  const isVagueStart = vagueStartPattern.test(exit)
  if (!isVagueStart && !vagueResultPattern.test(exit)) return exit
  try {
    // Get the log's last 50 lines. The first request tells us its length, and is enough for a short log.
    let log = await proxmox.taskLog(upid, { start: 0, limit: searchedLines }, options)
    const start = log.total - searchedLines
    if (start > 0) log = await proxmox.taskLog(upid, { start, limit: searchedLines }, options)

    const errors = isVagueStart
      ? findStartErrors(log.lines)
      : [
          ...findTargetErrors(log.lines),
          ...log.lines.filter((line) => errorLinePattern.test(line) && !isTaskErrorLine(line)),
        ]
    return [...errors.slice(0, maxLines), exit].join('\n')
  } catch {
    // The task has failed either way, so fall back to its result.
    return exit
  }
}

/**
 * Picks the log lines that explain a failed start. QEMU and scripts print the cause last. LXC prints it first, followed
 * by a line for each caller that failed as a result.
 */
function findStartErrors(log: readonly string[]): string[] {
  const lines = log.filter((line) => !startNoisePattern.test(line))
  const lxcIndex = lines.findIndex((line) => lxcErrorPattern.test(line))
  // Keep the last three lines or, for LXC, everything from the line before its first error.
  return lines.slice(lxcIndex === -1 ? -maxLines : Math.max(0, lxcIndex - 1)).map((line) => shortenMiddle(redact(line)))
}

/** Picks the last lines that a migration's target wrote, as in `[pve2] kvm: …`, if the VM failed to start there. */
function findTargetErrors(log: readonly string[]): string[] {
  if (!log.some((line) => line.includes('online migrate failure - remote command failed'))) return []

  const targetLines = log.flatMap((line) => /^[\d :-]*(\[[\w.-]+\] .+)/.exec(line)?.[1] ?? [])
  return targetLines.slice(-2).map((line) => shortenMiddle(redact(line)))
}

/** Cuts out the middle of a long line, because QEMU quotes an entire option before saying what's wrong with it. */
const shortenMiddle = (line: string): string => line.replace(/^(.{50}).{10,}(.{110})$/, '$1…$2')

/** Returns the error of a task from a task list, redacted for display. Only waits briefly for the log. */
export async function readListedError(
  proxmox: LogReader,
  { upid, exit = '' }: Pick<Task, 'upid' | 'exit'>,
  options?: CallOptions,
): Promise<string> {
  return redact(await readTaskError(proxmox, upid, withoutQemuArguments(exit), { ...options, wait: 'probe' }))
}

/**
 * Returns why the guest's start failed, or `undefined` if we find no failed start. For jobs that leave the start to
 * Proxmox or HA.
 * @param since the earliest task start time to consider, in seconds on Proxmox's clock
 */
export async function readStartError(
  proxmox: LogReader & Pick<Proxmox, 'tasks'>,
  { node, vmid }: { node: string; vmid: number },
  since: number,
): Promise<string | undefined> {
  const listing = proxmox.tasks(node, { source: 'all', vmid, since: Math.floor(since) })
  const start = findFailedStarts(await bestEffort(listing, 'no cause is named', [])).get(vmid)
  return start && readListedError(proxmox, start)
}
