/**
 * Decides whether a Proxmox task has succeeded. An ended task has the exit status `OK`, `WARNINGS: n` or its error.
 * One that still runs has none, so it has neither succeeded nor failed.
 */

interface TaskEnd {
  exit?: string | undefined
}

export const hasSucceeded = ({ exit = '' }: TaskEnd): boolean => exit === 'OK' || exit.startsWith('WARNINGS')

export const hasFailed = (task: TaskEnd): boolean => task.exit !== undefined && !hasSucceeded(task)

/** The error of a failed start quotes 2 KB of QEMU's arguments, which explain nothing. */
export const withoutQemuArguments = (error: string): string =>
  error.replace(/(\/usr\/bin\/kvm) .*' failed/, "$1 …' failed")
