/**
 * Asks a user to run shell commands that a job can't run through Proxmox's API. The job then finds out the result by
 * watching the cluster.
 *
 * The chat message has a fixed name, so a job that resumes after a crash edits it instead of posting a second one.
 */
import { interpolate } from '../../core/language.ts'
import type { RunContext, WorkerStrings } from '../../core/worker.ts'

interface PasteRequest {
  /** The node on which the user should run the commands. */
  node: string
  lines: string[]
  /** How long the job waits for the result. It is only shown in the message, so the caller's `wait` must enforce it. */
  timeoutMs: number
  warnings?: readonly string[]
}

/**
 * Posts shell commands in the job's chat thread and returns the result of `wait`. Removes the commands from the message
 * afterwards, because they're only safe to run in the state that the job has checked.
 */
export async function askToPaste<T>(
  { postInThread, strings }: Pick<RunContext<unknown, WorkerStrings>, 'postInThread' | 'strings'>,
  { node, lines, timeoutMs, warnings = [] }: PasteRequest,
  wait: () => Promise<T>,
): Promise<T> {
  const { title, text, ended } = strings.hosts.paste
  await postInThread('paste', {
    title: interpolate(title, { node }),
    state: 'waiting',
    text: [...warnings, interpolate(text, { minutes: timeoutMs / 60_000 })].join('\n'),
    log: lines,
  })
  try {
    return await wait()
  } finally {
    await postInThread('paste', { title: ended, state: 'info' })
  }
}
