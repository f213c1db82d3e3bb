/**
 * Runs other workers as parts (child jobs) of one job, such as one `guest-power` for each guest of `vm stop tag:lab`.
 *
 * A part is not queued. It gets the parent's context, with its number before every step name: the step `act` of part 2
 * is stored as `2/act`. So the same worker can run many times in one job. Sequential parts run under the locks of the
 * whole job. The locks of a parallel part are held only while that part runs (locking/guest-turns.ts).
 *
 * After a crash, a sequential part runs again from the top and gets its stored steps. A parallel part is itself a step,
 * so one that has ended, even with an error, is not entered again.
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

/** The run of a job that is made of other jobs. */
interface Parent {
  record: JobRecord
  request: JobRequest
  scope: RunScope
  card: RunCard
  ports: RunPorts
  /** Collects the read-backs of parts that are unknown. */
  unverifiedParts: Unobserved[]
  takeTaskWarnings(part: number): string[]
  /** The context of this run, with the payload and the rights of a part. */
  contextFor(request: JobRequest, part?: number): Context
}

/** Runs another kind of job as part `n` of this one. The card shows its steps. */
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

/** See `RunContext.runChildren`. The card shows how many have ended. */
export async function runParallelParts(
  parent: Parent,
  stepName: string,
  requests: readonly JobRequest[],
  atOnce: number,
): Promise<PartResult[]> {
  const { runStep, proxmox } = parent.contextFor(parent.request)
  const sharedProxmox = withSharedResources(proxmox)
  let endedCount = 0
  parent.card.showCount(stepName, endedCount, requests.length)

  const findStoredResult = (part: number): PartResult | undefined =>
    parent.scope.stored.read<{ result: PartResult }>(`step:${toStepId(stepName, part)}`)?.result
  const locksByTurn = requests.map(({ worker, payload }) => worker.locks(payload))
  const turns = new GuestTurns(parent.scope, { locksByTurn, atOnce }, findStoredResult)
  await turns.begin()

  const results = await mapParallel(requests, atOnce, async (request, i) => {
    const context = { ...createPartContext(parent, i + 1, request), proxmox: sharedProxmox }
    const takeTurn = async (): Promise<PartResult> => {
      await turns.waitForTurn(i + 1, i + 1)
      return tryPart(parent, request, context, i + 1)
    }

    try {
      const result = await runStep(stepName, takeTurn, i + 1)
      await turns.endTurn(i + 1, result)
      parent.card.showCount(stepName, ++endedCount, requests.length)
      return result
    } catch (error) {
      // After a crash, a later part may still have a task to follow.
      if (error instanceof Cancelled) return 'cancelled'
      throw error
    }
  })

  if (results.every((result) => result !== 'cancelled')) return results
  throw new Cancelled(parent.record.id)
}

/** @throws what concerns all parts: the job was cancelled or lost, the whole cluster does not answer, a bug */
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

const concernsOnePart = (error: UserError | Unavailable): boolean =>
  error instanceof UserError || concernsOneCall(error)

/** The steps of part 2 are stored under names that begin with `2/`. */
function createPartContext({ record, card, contextFor }: Parent, n: number, request: JobRequest): Context {
  const context = contextFor(request, n)
  const texts = request.worker.text[record.language] as WorkerStrings
  card.stringsByPart.set(n, texts)

  const inPart = (name: string) => `${n}/${name}`
  return {
    ...context,
    job: { ...context.job, id: partJobId(record.id, n) },
    runStep: (step, work, iteration) =>
      typeof step === 'string'
        ? context.runStep(inPart(step), work, iteration)
        : context.runStep(inPart(step.name), work, step.iteration),
    hasFinishedStep: (name, iteration) => context.hasFinishedStep(inPart(name), iteration),
    startTaskOnce: (name, effect, iteration) => context.startTaskOnce(inPart(name), effect, iteration),
    applyOnce: (name, effect, iteration) => context.applyOnce(inPart(name), effect, iteration),
    secret: (name, ask) => context.secret(inPart(name), ask),
    waitForTask: (name, upid) => context.waitForTask(inPart(name), upid),
    addCardFields: (fields) => context.addCardFields(numberFields(n, fields)),
    postInThread: (name, message, options) => context.postInThread(inPart(name), message, options),
    translate: createTranslate(texts.strings),
  }
}

const numberFields = (n: number, fields: Field[]) => fields.map((field) => ({ ...field, name: `${n}. ${field.name}` }))
