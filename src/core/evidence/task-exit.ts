/**
 * Interprets the exit status of a Proxmox task. A finished task has the status `OK`, `WARNINGS: n` or an error message.
 * A running task has no exit status, so it has neither succeeded nor failed.
 */

interface TaskEnd {
  exit?: string | undefined
}

export const hasSucceeded = ({ exit = '' }: TaskEnd): boolean => exit === 'OK' || exit.startsWith('WARNINGS')

export const hasFailed = (task: TaskEnd): boolean => task.exit !== undefined && !hasSucceeded(task)

/**
 * Turns the error of a VM's start into a warning if it is about a reply from QEMU, such as `qmp command 'query-version'
 * failed - got wrong command id`. Proxmox only talks to QEMU after it has launched the VM, and leaves the VM running
 * after an error. Returns any other exit status as it is, including the errors that say that QEMU didn't reply.
 */
export function softenStartError(type: string, exit: string): string {
  const isAboutQemu = type === 'qmstart' && /qmp command '[^']+' failed/i.test(exit)
  const hasNoReply = /time(?:d )?out|connect|not running|broken pipe|interrupt/i.test(exit)
  return isAboutQemu && !hasNoReply ? `WARNINGS: ${exit}` : exit
}

/** Returns whether a log line is the one with which Proxmox ends the log of a failed task. */
export const isTaskErrorLine = (line: string): boolean => line.startsWith('TASK ERROR')

/** Shortens the error of a failed VM start by removing QEMU's arguments, which take up 2 KB and explain nothing. */
export const withoutQemuArguments = (error: string): string =>
  error.replace(/(\/usr\/bin\/kvm) .*' failed/, "$1 …' failed")
