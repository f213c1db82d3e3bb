/**
 * Runs other workers as parts (child jobs) of one job. For example, `vm stop tag:lab` runs one `guest-power` part per
 * guest.
 *
 * Parts don't go through the queue. Each gets the parent's context with its own number prefixed to every step name, so
 * that the same worker can run many times in one job: the step `act` of part 2 is stored as `2/act`. Sequential parts
 * run under the locks of the whole job, while a parallel part's locks are held only while it runs (see
 * locking/guest-turns.ts).
 *
 * After a crash, a sequential part is replayed from the top and reuses its stored steps. A parallel part is itself a
 * step, so it isn't run again once it has finished, even if it finished with an error.
 */
import { Cancelled, type Unavailable, UserError } from '../../core/errors.ts'
import { createTranslate } from '../../core/language.ts'
import type { Field } from '../../core/message.ts'
import type { Unobserved } from '../../core/observed.ts'
import { mapParallel } from '../../core/parallel.ts'
import { toStepId } from '../../core/steps.ts'
import {
  type JobRequest,
  type Outcome,
  type PartResult,
  partJobId,
  type RunContext,
  type WorkerStrings,
} from '../../core/worker.ts'
import { withSharedResources } from '../../proxmox/cache.ts'
import { concernsOneCall } from '../../proxmox/errors/errors.ts'
import { toMessageError } from '../../syntax/error-message.ts'
import { GuestTurns } from './locking/guest-turns.ts'
import { markUnverified } from './read-back.ts'
import type { RunCard } from './run-card.ts'
import type { RunPorts, RunScope } from './run-options.ts'
import type { JobRecord } from './runs.ts'

type Context = RunContext<unknown, WorkerStrings>

/** What this module needs from the run of the parent job. */
interface Parent {
  record: JobRecord
  request: JobRequest
  scope: RunScope
  card: RunCard
  ports: RunPorts
  /** Collects the reason for each sequential part whose result couldn't be verified. */
  unverifiedParts: Unobserved[]
  /** Returns and clears the warnings of the part's Proxmox tasks. */
  takeTaskWarnings(part: number): string[]
  /** Builds a context for this run that has the payload and the permissions of `request`. */
  contextFor(request: JobRequest, part?: number): Context
}

/** Runs `request` as sequential part number `position.n`, and shows its steps on the parent's card. */
export async function runPart(
  parent: Parent,
  position: { n: number; of: number },
  request: JobRequest,
): Promise<Outcome> {
  const { card, record } = parent
  card.part = { ...position, strings: request.worker.text[record.language] as WorkerStrings }
  const context = createPartContext(parent, position.n, request)
  const outcome = await request.worker.run(context)
  await context.endExpectation({ succeeded: true })
  card.updateFields(numberFields(position.n, outcome.fields ?? []))
  card.part = undefined

  if (outcome.verified?.isKnown === false) parent.unverifiedParts.push(outcome.verified)
  return markUnverified(outcome, record, context.strings)
}

/**
 * Implements `RunContext.runChildren`: runs the requests in parallel, at most `atOnce` at a time, and returns their
 * results. The card shows how many parts have finished.
 */
export async function runParallelParts(
  parent: Parent,
  stepName: string,
  requests: readonly JobRequest[],
  atOnce: number,
): Promise<PartResult[]> {
  const { runStep, proxmox } = parent.contextFor(parent.request)
  const sharedProxmox = withSharedResources(proxmox)
  let finishedCount = 0
  parent.card.showCount(stepName, finishedCount, requests.length)

  const findStoredResult = (part: number): PartResult | undefined =>
    parent.scope.stored.read<{ result: PartResult }>(`step:${toStepId(stepName, part)}`)?.result
  // Each part gets a numbered turn, during which the job holds that part's locks.
  const locksByTurn = requests.map(({ worker, payload }) => worker.locks(payload))
  const turns = new GuestTurns(parent.scope, { locksByTurn, atOnce }, findStoredResult)
  await turns.begin()

  const results = await mapParallel(requests, atOnce, async (request, index) => {
    const context = { ...createPartContext(parent, index + 1, request), proxmox: sharedProxmox }
    const lockAndRunPart = async (): Promise<PartResult> => {
      // Wait until the job holds this part's locks. The arguments are the number of the turn and of the part.
      await turns.waitForTurn(index + 1, index + 1)
      return tryPart(parent, request, context, index + 1)
    }

    try {
      const result = await runStep(stepName, lockAndRunPart, index + 1)
      await turns.endTurn(index + 1, result)
      parent.card.showCount(stepName, ++finishedCount, requests.length)
      return result
    } catch (error) {
      // Don't throw on a cancel until all parts have been visited. After a crash, a later part may still have a running
      // task that we need to follow.
      if (error instanceof Cancelled) return 'cancelled'
      throw error
    }
  })

  if (results.every((result) => result !== 'cancelled')) return results
  throw new Cancelled(parent.record.id)
}

/**
 * Runs a parallel part. If an error affects only this part, returns it in the result so that the others can continue.
 * @throws Errors that affect all parts: the job was cancelled or lost, the whole cluster is unreachable, or a bug.
 */
async function tryPart(
  { record, ports, takeTaskWarnings }: Parent,
  { worker }: JobRequest,
  context: Context,
  part: number,
): Promise<PartResult> {
  try {
    const { warnings = [], isSkipped } = markUnverified(await worker.run(context), record, context.strings)
    const allWarnings = [...warnings, ...takeTaskWarnings(part)]
    return isSkipped ? { warnings: allWarnings, isSkipped } : { warnings: allWarnings }
  } catch (thrown) {
    const error = ports.explain(thrown)
    if (!error || !concernsOnePart(error)) throw thrown
    const { errors } = worker.text[record.language] as WorkerStrings
    return { error: toMessageError(context.strings, errors, error, { job: record.id, command: record.path }) }
  }
}

/** Returns whether the other parts can continue after this error, because it doesn't affect the whole cluster. */
const concernsOnePart = (error: UserError | Unavailable): boolean =>
  error instanceof UserError || concernsOneCall(error)

/**
 * Builds the context for part `n`. It prefixes step names with the part number (`2/act`), numbers the part's card
 * fields, and translates with the texts of the part's worker.
 */
function createPartContext({ record, card, contextFor }: Parent, n: number, request: JobRequest): Context {
  const context = contextFor(request, n)
  const texts = request.worker.text[record.language] as WorkerStrings
  card.stringsByPart.set(n, texts)

  const withPartPrefix = (name: string) => `${n}/${name}`
  return {
    ...context,
    job: { ...context.job, id: partJobId(record.id, n) },
    runStep: (step, work, iteration) =>
      typeof step === 'string'
        ? context.runStep(withPartPrefix(step), work, iteration)
        : context.runStep(withPartPrefix(step.name), work, step.iteration),
    hasFinishedStep: (name, iteration) => context.hasFinishedStep(withPartPrefix(name), iteration),
    startTaskOnce: (name, effect, iteration) => context.startTaskOnce(withPartPrefix(name), effect, iteration),
    applyOnce: (name, effect, iteration) => context.applyOnce(withPartPrefix(name), effect, iteration),
    secret: (name, ask) => context.secret(withPartPrefix(name), ask),
    waitForTask: (name, upid) => context.waitForTask(withPartPrefix(name), upid),
    addCardFields: (fields) => context.addCardFields(numberFields(n, fields)),
    postInThread: (name, message, options) => context.postInThread(withPartPrefix(name), message, options),
    translate: createTranslate(texts.strings),
  }
}

const numberFields = (n: number, fields: Field[]) => fields.map((field) => ({ ...field, name: `${n}. ${field.name}` }))
