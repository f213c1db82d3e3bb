/**
 * Asks a person to run shell lines that a job cannot run through Proxmox's API. The job learns the result by watching
 * the cluster. The message has a fixed name, so a job that resumes after a crash edits it instead of posting a second
 * one.
 */
import { interpolate } from '../../core/language.ts'
import type { RunContext, WorkerStrings } from '../../core/worker.ts'

/**
 * Shows shell lines in the thread of a job for as long as `wait` takes. Then they are removed, because they are safe only in
 * the state that the job has checked.
 */
export async function askToPaste<T>(
  { postInThread, strings }: Pick<RunContext<unknown, WorkerStrings>, 'postInThread' | 'strings'>,
  node: string,
  lines: string[],
  wait: () => Promise<T>,
  warnings: readonly string[] = [],
): Promise<T> {
  const { title, text, ended } = strings.hosts.paste
  await postInThread('paste', {
    title: interpolate(title, { node }),
    state: 'waiting',
    text: [...warnings, text].join('\n'),
    log: lines,
  })
  try {
    return await wait()
  } finally {
    await postInThread('paste', { title: ended, state: 'info' })
  }
}
