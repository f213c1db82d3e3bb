/**
 * Refreshes a node's package lists, which Proxmox does in an `aptupdate` task.
 *
 * That task ends with OK even if a repository is unreachable, and the node would then look up to date. So we also
 * search its log for apt errors. After a crash, the job finds the same task again and rereads its log.
 */
import { UserError } from '../../core/errors.ts'
import { redact } from '../../core/redact.ts'
import type { RunContext } from '../../core/worker.ts'

type Context = Pick<RunContext<unknown, { steps: { refresh: string }; done: string }>, 'proxmox' | 'step'>

/** Runs `apt-get update` as the job step `refresh`. Returns the error message if it failed, or else `undefined`. */
export async function refreshPackageLists(
  { proxmox, step }: Context,
  node: string,
  iteration: number,
): Promise<string | undefined> {
  const upid = await step.startTask(
    'refresh',
    { node, types: ['aptupdate'], send: () => proxmox.refreshUpdates(node) },
    iteration,
  )

  let taskError: string | undefined
  try {
    await step.waitForTask('refresh', upid)
  } catch (error) {
    if (!(error instanceof UserError)) throw error
    taskError = error.raw ?? error.code
  }

  const { lines } = await proxmox.taskLog(upid, { start: 0, limit: 0 })
  return findAptError(lines) ?? taskError
}

/**
 * Returns apt's first error in the log, such as `Err:1 http://…`, together with the indented line after it that gives
 * the reason. Warnings count too, because apt only warns when a server is unreachable.
 */
function findAptError(lines: readonly string[]): string | undefined {
  const index = lines.findIndex((line) => /^(?:Err:\d|E: |W: (?:Failed to fetch|Some index files failed))/.test(line))
  if (index < 0) return undefined

  const [line, next = ''] = lines.slice(index)
  const detail = next.startsWith(' ') ? next : ''
  return redact(`${line}${detail}`.replace(/\s+/g, ' '))
}
