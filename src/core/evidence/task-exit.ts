/**
 * Interprets the exit status of a Proxmox task. A finished task has the status `OK`, `WARNINGS: n` or an error message.
 * A running task has no exit status, so it has neither succeeded nor failed.
 */

interface TaskEnd {
  exit?: string | undefined
}

export const hasSucceeded = ({ exit = '' }: TaskEnd): boolean => exit === 'OK' || exit.startsWith('WARNINGS')

export const hasFailed = (task: TaskEnd): boolean => task.exit !== undefined && !hasSucceeded(task)

/** Returns whether a log line is the one with which Proxmox ends the log of a failed task. */
export const isTaskErrorLine = (line: string): boolean => line.startsWith('TASK ERROR')

/** Shortens the error of a failed VM start by removing QEMU's arguments, which take up 2 KB and explain nothing. */
export const withoutQemuArguments = (error: string): string =>
  error.replace(/(\/usr\/bin\/kvm) .*' failed/, "$1 …' failed")
