/**
 * Refreshes the package lists of a node, which Proxmox does in a task of the type `aptupdate`.
 *
 * That task ends OK even if a repository is unreachable, and the node would then look up to date. So its log is
 * searched for apt's errors. After a crash the same task is found again and its log is read once more.
 */
import { UserError } from '../../core/errors.ts'
import { redact } from '../../core/redact.ts'
import type { RunContext } from '../../core/worker.ts'

type Context = Pick<
  RunContext<unknown, { steps: { refresh: string }; done: string }>,
  'proxmox' | 'startTaskOnce' | 'waitForTask'
>

const maxLogLines = 500

/** Runs `apt-get update` in the step `refresh`. Returns apt's error, if there is one. */
export async function refreshPackageLists(
  { proxmox, startTaskOnce, waitForTask }: Context,
  node: string,
  iteration: number,
): Promise<string | undefined> {
  const upid = await startTaskOnce(
    'refresh',
    { node, types: ['aptupdate'], send: () => proxmox.refreshUpdates(node) },
    iteration,
  )

  let taskError: string | undefined
  try {
    await waitForTask('refresh', upid)
  } catch (error) {
    if (!(error instanceof UserError)) throw error
    taskError = error.raw ?? error.code
  }

  const { lines } = await proxmox.taskLog(upid, { start: 0, limit: maxLogLines })
  return findAptError(lines) ?? taskError
}

/** The first repository that apt could not read, and why. When a server is unreachable, apt only warns and the task ends OK. */
function findAptError(lines: readonly string[]): string | undefined {
  const index = lines.findIndex((line) => /^(?:Err:\d|E: |W: (?:Failed to fetch|Some index files failed))/.test(line))
  if (index < 0) return undefined

  const [line, next = ''] = lines.slice(index)
  const detail = next.startsWith(' ') ? next : ''
  return redact(`${line}${detail}`.replace(/\s+/g, ' '))
}
