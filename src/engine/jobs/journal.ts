/**
 * Builds a job's journal: the list of changes that it has sent, which the card of a failed or cancelled job shows.
 *
 * The journal is derived from data that the job stores anyway, so a worker can't forget to report a write. Before each
 * request, the job stores an entry which says that it is about to send it (the field `intent:apply` for the step
 * `apply`). Afterwards it stores either the ID of the Proxmox task (`upid:apply`) or the step's result (`step:apply`).
 * An entry with neither may or may not have taken effect.
 */
import type { JournalEntry, StoredJob } from './job-store.ts'

export interface Write extends Pick<JournalEntry, 'label' | 'subject'> {
  /** The ID under which the step is stored. For example, `2/apply#3` is the step `apply` with key 3 in part 2. */
  step: string
  /**
   * What we know about the write:
   * - `done`: it succeeded.
   * - `failed`: it ended with an error, but may have been partly applied.
   * - `open`: no response is stored or its task's result is unknown, so it may still take effect.
   * - `noted`: it was left to someone else, such as a user with a shell.
   */
  state: 'done' | 'failed' | 'open' | 'noted'
  upid?: string | undefined
}

/**
 * Lists the job's writes in the order in which they were sent, except those that are known to have changed nothing. A
 * write that started a task is always `open` here, because this function doesn't look up task results.
 */
export function listWrites(stored: StoredJob): Write[] {
  const listSteps = (prefix: string): string[] =>
    stored.fields.filter((field) => field.startsWith(prefix)).map((field) => field.slice(prefix.length))
  const writes: (Write & { sentAt?: number })[] = []

  // Include steps that only have a UPID. A task that we found again after Redis lost data has no entry.
  for (const step of new Set([...listSteps('intent:'), ...listSteps('upid:')])) {
    // Skip retries such as `clone#try2`. They are looked up through their step below.
    if (step.includes(attemptMark)) continue

    const attemptId = toAttemptId(step, findLatestAttempt(stored, step))
    const entry = stored.read<JournalEntry>(`intent:${attemptId}`)
    const upid = stored.read<string>(`upid:${attemptId}`)
    const result = stored.read<{ result: unknown }>(`step:${step}`)?.result

    const state = upid === undefined ? getWriteState(entry, result) : 'open'
    if (state !== 'no-change') writes.push({ ...entry, step, state, upid })
  }

  for (const step of listSteps('noted:'))
    writes.push({ ...stored.read<JournalEntry>(`noted:${step}`), step, state: 'noted' })

  return writes.sort((a, b) => (a.sentAt ?? 0) - (b.sentAt ?? 0))
}

const attemptMark = '#try'

/** Returns the ID under which an attempt at a step is stored: `clone` for the first, then `clone#try2` and so on. */
export const toAttemptId = (step: string, attempt: number): string =>
  attempt === 1 ? step : `${step}${attemptMark}${attempt}`

/**
 * Returns the number of the step's latest attempt, starting at 1. A task is only retried if it changed nothing, so the
 * latest attempt represents the whole step.
 */
export function findLatestAttempt(stored: StoredJob, step: string): number {
  const isStored = (id: string): boolean => (stored.read(`intent:${id}`) ?? stored.read(`upid:${id}`)) !== undefined
  let attempt = 1
  while (isStored(toAttemptId(step, attempt + 1))) attempt++
  return attempt
}

/** Returns the state of a write that has no Proxmox task. */
function getWriteState(entry: JournalEntry | undefined, result: unknown): Write['state'] | 'no-change' {
  if (!mayHaveChanged(entry)) return 'no-change'

  // `there` means that the change was already in place. Since there is an entry, an earlier attempt of this job made
  // it.
  if (result === 'made' || result === 'there') return 'done'
  return entry?.state === 'failed' ? 'failed' : 'open'
}

/** Returns whether a request may have changed something. It hasn't if it was never sent, or if it failed cleanly. */
export const mayHaveChanged = (entry: JournalEntry | undefined): boolean =>
  entry !== undefined && (entry.state !== 'failed' || entry.mayBePartlyDone === true)

/**
 * Returns whether the journal is known to list all of the job's writes. It may not if Redis has lost data since the job
 * was ordered, unless the job was scheduled and wasn't due yet at that time.
 */
export const isJournalComplete = ({ record, lossAt }: StoredJob): boolean =>
  record !== undefined && (lossAt === undefined || lossAt < (record.dueAtMs ?? 0))

/**
 * Splits a step ID into its part number and name. For example, `2/apply#3` returns part 2 and the name `apply`. Steps
 * of the job itself, rather than of a child job, have part 0.
 */
export function parseStep(step: string): { part: number; name: string } {
  const [, part = 0, name = step] = /^(?:(\d+)\/)?([^#]*)/.exec(step) ?? []
  return { part: Number(part), name }
}
