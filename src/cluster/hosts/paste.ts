import { fill } from '../../core/language.ts'
import type { RunContext, WorkerWords } from '../../core/worker.ts'

/**
 * Shows shell lines in the thread of a job for as long as `wait` takes. Then they are removed, because they are safe only in
 * the state that the job has checked.
 */
export async function askToPaste<T>(
  { says, words }: Pick<RunContext<unknown, WorkerWords>, 'says' | 'words'>,
  node: string,
  lines: string[],
  wait: () => Promise<T>,
  warnings: readonly string[] = [],
): Promise<T> {
  const { title, text, ended } = words.hosts.paste
  await says('paste', {
    title: fill(title, { node }),
    state: 'waiting',
    text: [...warnings, text].join('\n'),
    log: lines,
  })
  try {
    return await wait()
  } finally {
    await says('paste', { title: ended, state: 'info' })
  }
}
