/**
 * Describes what a failed or cancelled job has left behind on the cluster. The description is based on the job's
 * journal of writes. The worker can only add details or show that a write has been undone. For example:
 *
 *     Node pve2 has a pending network change.          (from the worker)
 *     Steps done: Prepare the change (vmbr1)           (from the journal)
 *     Perhaps done, result unknown: Apply it (pve2)
 */

import { joinFirstNames } from '../../core/cards/name-list.ts'
import { Unavailable } from '../../core/errors.ts'
import { hasSucceeded } from '../../core/evidence/task-exit.ts'
import { interpolate, type Language } from '../../core/language.ts'
import { observe, quote, reasonTexts } from '../../core/observed.ts'
import { jobIdOf } from '../../core/order.ts'
import type { Template } from '../../core/placeholders.ts'
import type { Strings } from '../../core/ports.ts'
import { toStepId } from '../../core/steps.ts'
import type { Leftover, RunContext, WorkerStrings } from '../../core/worker.ts'
import type { JobRecord } from './job-store.ts'
import { isJournalComplete, listWrites, type Write } from './journal.ts'
import type { RunOptions } from './run-options.ts'

interface EndedRun extends RunOptions, Pick<RunContext<unknown, WorkerStrings>, 'job' | 'translate'> {
  /** The exit statuses of the tasks that this run has followed to their end. */
  exitsByUpid: ReadonlyMap<string, string>
  isCancelled: boolean
  labelOf(step: string): string
}

/**
 * The most tasks whose status we query, so that a job on many guests doesn't flood a failing cluster with requests. The
 * results of any other tasks are reported as unknown.
 */
const maxTaskReads = 10
const maxListedSubjects = 8

/** Returns the leftovers text for the job's card. If the leftovers can't be determined, the text says why. */
export async function describeLeftovers(run: EndedRun): Promise<string> {
  const { record, ports } = run
  const strings = ports.strings[record.language]

  try {
    // A retry takes over the failed job's card, so include the writes of the earlier jobs too.
    const jobs = await Promise.all([...listEarlierJobs(record), record.id].map((id) => findLeftovers(id, run)))
    const writes = jobs.flatMap((job) => job.writes)
    // The last job is the current one. Only its details from the worker are shown.
    const { details, isComplete } = jobs.at(-1)!

    const lines = [...details, ...describeWrites(writes, run, strings)]
    if (!isComplete) lines.push(describeUnknownLeftovers(strings.common.journalLost, run))
    return lines.join('\n') || strings.common.nothingLeft
  } catch (error) {
    return describeUnknownLeftovers(error, run)
  }
}

export function describeUnknownLeftovers(cause: unknown, { record: { language }, ports }: RunOptions): string {
  return interpolate(ports.strings[language].common.leftUnknown, { reason: describeCause(cause, language) })
}

export function describeCause(cause: unknown, language: Language): string {
  // Use a generic text, because the message of an `Unavailable` error lists every address that was tried.
  if (cause instanceof Unavailable) return reasonTexts[language]['no-answer']
  return quote(cause instanceof Error ? cause.message : String(cause))
}

/** Returns the IDs of the jobs that this one retries. For `j-1-r2`, these are `j-1` and `j-1-r1`. */
const listEarlierJobs = ({ card, run = 0 }: JobRecord): string[] =>
  Array.from({ length: run }, (_, earlierRun) => jobIdOf({ card, run: earlierRun }))

/**
 * Returns the worker's remarks about one job, and those of the job's writes that the worker doesn't report as undone.
 */
async function findLeftovers(
  id: string,
  run: EndedRun,
): Promise<{ details: string[]; writes: Write[]; isComplete: boolean }> {
  const stored = await run.ports.jobStore.open(id)
  const isCurrent = id === run.record.id
  const record = isCurrent ? run.record : stored.record

  // Read the task results before asking the worker, so that a task that we list as finished can't change what the
  // worker sees.
  const writes = await withTaskEnds(listWrites(stored), run)
  // We only have the current job's worker, so we can't ask about an earlier job that used a different one.
  const isWorthAsking = record?.worker === run.record.worker && (isCurrent || writes.length > 0)
  const reported = isWorthAsking ? await askWorker(record, run) : []

  return {
    details: reported.filter((entry) => typeof entry === 'string'),
    writes: writes.filter((write) => !reported.some((entry) => provesUndone(entry, write))),
    isComplete: isJournalComplete(stored),
  }
}

/**
 * Marks the writes whose tasks have finished as `done` or `failed`, querying Proxmox for results that we don't have
 * yet.
 */
async function withTaskEnds(writes: Write[], { exitsByUpid, proxmox }: EndedRun): Promise<Write[]> {
  const exits = new Map<string | undefined, string | undefined>(exitsByUpid)
  const unfollowed = writes.flatMap(({ upid }) => upid ?? []).filter((upid) => !exits.has(upid))

  const readExit = async (upid: string): Promise<void> => {
    const task = await observe(proxmox().task(upid, { wait: 'probe' }))
    if (task.isKnown) exits.set(upid, task.value.exit)
  }
  await Promise.all(unfollowed.slice(-maxTaskReads).map(readExit))

  return writes.map((write) => {
    const exit = exits.get(write.upid)
    if (exit === undefined) return write
    return { ...write, state: hasSucceeded({ exit }) ? 'done' : 'failed' }
  })
}

async function askWorker({ id, payload, language }: JobRecord, run: EndedRun): Promise<Leftover[]> {
  const { worker, ports, proxmox, job, translate } = run
  try {
    const results = await ports.jobStore.results(id)
    const context = {
      payload,
      job: { ...job, id },
      translate,
      proxmox: proxmox(),
      results,
      upids: await ports.jobStore.upids(id),
      isCancelled: run.isCancelled,
      strings: ports.strings[language],
    }
    return (await worker.leftovers?.(context)) ?? []
  } catch (error) {
    return [describeUnknownLeftovers(error, run)]
  }
}

/** Returns whether this entry from the worker's `leftovers` says that the write has been undone. */
function provesUndone(entry: Leftover, { step, state }: Write): boolean {
  // A write that may still take effect can't be considered undone, whatever the worker has seen.
  if (typeof entry === 'string' || state === 'open') return false

  if (entry.key === undefined) return step.split('#')[0] === entry.undone
  return step === toStepId(entry.undone, entry.key)
}

function describeWrites(writes: readonly Write[], run: EndedRun, { common }: Strings): string[] {
  const describe = (text: Template<'steps'>, ...states: Write['state'][]): string[] => {
    const matching = writes.filter(({ state }) => states.includes(state))
    return matching.length === 0 ? [] : [interpolate(text, { steps: listSteps(matching, run) })]
  }
  return [
    ...describe(common.writesDone, 'done'),
    ...describe(common.writesFailed, 'failed'),
    ...describe(common.writesUnknown, 'open', 'noted'),
  ]
}

/** Formats the writes with each step listed once, such as `Shut down the guests (100, 101); Set the flag (noout)`. */
function listSteps(writes: readonly Write[], { labelOf, job }: EndedRun): string {
  const subjectsByLabel = new Map<string, Set<string>>()
  for (const { step, label = labelOf(step), subject } of writes) {
    const subjects = subjectsByLabel.get(label) ?? new Set()
    if (subject) subjects.add(subject)
    subjectsByLabel.set(label, subjects)
  }

  const steps = [...subjectsByLabel].map(([label, subjects]) => {
    const listed = joinFirstNames([...subjects], job.language, maxListedSubjects)
    return subjects.size === 0 ? label : `${label} (${listed})`
  })
  return steps.join('; ')
}
