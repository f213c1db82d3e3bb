/**
 * Builds a job's journal, for the card of a failed or cancelled job.
 *
 * The list is put together from what the job stores anyway, so a worker cannot forget to report a write. Before each
 * request it stores an intent (`intent:apply`). Afterwards it stores the id of the Proxmox task (`upid:apply`) or the
 * result of the step (`step:apply`). An intent without either may or may not have taken effect.
 */
import type { Intent, StoredRun } from './runs.ts'

export interface Write extends Pick<Intent, 'label' | 'subject'> {
  /** The name under which it is stored: `2/apply#3` is iteration 3 of the step `apply` in part 2. */
  step: string
  /**
   * `open`: no answer is stored, or the end of its task is unknown, so it may still take effect. `failed`: it has ended with an
   * error, perhaps halfway. `noted`: it was left to somebody else, such as a person with a shell.
   */
  state: 'done' | 'failed' | 'open' | 'noted'
  upid?: string | undefined
}

/** Lists the writes in their order, without those that are known to have changed nothing. Every task is still `open`. */
export function listWrites(stored: StoredRun): Write[] {
  const listSteps = (prefix: string): string[] =>
    stored.fields.filter((field) => field.startsWith(prefix)).map((field) => field.slice(prefix.length))
  const writes: (Write & { sentAt?: number })[] = []

  // A task that was found again after a loss of data has no intent.
  for (const step of new Set([...listSteps('intent:'), ...listSteps('upid:')])) {
    if (step.includes(attemptMark)) continue

    const attemptId = toAttemptId(step, findLatestAttempt(stored, step))
    const intent = stored.read<Intent>(`intent:${attemptId}`)
    const upid = stored.read<string>(`upid:${attemptId}`)
    const result = stored.read<{ result: unknown }>(`step:${step}`)?.result

    const state = upid === undefined ? judgeRequest(intent, result) : 'open'
    if (state !== 'no-change') writes.push({ ...intent, step, state, upid })
  }

  for (const step of listSteps('noted:')) writes.push({ ...stored.read<Intent>(`noted:${step}`), step, state: 'noted' })

  return writes.sort((a, b) => (a.sentAt ?? 0) - (b.sentAt ?? 0))
}

const attemptMark = '#try'

/** A task is attempted again only if it has changed nothing, so its latest attempt stands for the step. */
export const toAttemptId = (step: string, attempt: number): string =>
  attempt === 1 ? step : `${step}${attemptMark}${attempt}`

export function findLatestAttempt(stored: StoredRun, step: string): number {
  const isStored = (id: string): boolean => (stored.read(`intent:${id}`) ?? stored.read(`upid:${id}`)) !== undefined
  let attempt = 1
  while (isStored(toAttemptId(step, attempt + 1))) attempt++
  return attempt
}

function judgeRequest(intent: Intent | undefined, result: unknown): Write['state'] | 'no-change' {
  if (!mayHaveChanged(intent)) return 'no-change'

  // After an intent, `there` is the job's own change, found again by a later attempt.
  if (result === 'made' || result === 'there') return 'done'
  return intent?.state === 'failed' ? 'failed' : 'open'
}

export const mayHaveChanged = (intent: Intent | undefined): boolean =>
  intent !== undefined && (intent.state !== 'failed' || intent.mayBePartlyDone === true)

/** After Redis has lost data, an empty journal proves nothing. But a scheduled job has written nothing before its time. */
export const isJournalComplete = ({ record, lossAt }: StoredRun): boolean =>
  record !== undefined && (lossAt === undefined || lossAt < (record.dueAtMs ?? 0))

/** `2/apply#3` gives part 2 and the name `apply`. A step of the job itself has part 0. */
export function parseStep(step: string): { part: number; name: string } {
  const [, part = 0, name = step] = /^(?:(\d+)\/)?([^#]*)/.exec(step) ?? []
  return { part: Number(part), name }
}
