/**
 * Runs other workers as parts of one job. For example, `vm stop tag:lab` runs one `guest-power` part per guest.
 *
 * Parts don't go through the queue. In a BullMQ flow they would run before their parent, which must first lock all
 * guests and check that they still match the confirmed list. Sequential parts run under the locks of the whole job,
 * while a parallel part's locks are held only while it runs (see locking/guest-turns.ts).
 *
 * After a crash, a sequential part is replayed from the top and reuses its stored steps. A parallel part is itself a
 * step, so it isn't run again once it has finished, even if it finished with an error.
 */
import { Cancelled, Unavailable, UserError } from '../../core/errors.ts'
import { createTranslate } from '../../core/language.ts'
import type { Field } from '../../core/message.ts'
import { ReadBackFailed } from '../../core/observed.ts'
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
import { describeEnd, recoverFromFailedRead, type WorkerEnd } from './read-back.ts'
import type { Run } from './run.ts'

type Context = RunContext<unknown, WorkerStrings>

/** Runs `request` as sequential part number `position.n`, and shows its steps on the parent's card. */
export async function runPart(parent: Run, position: { n: number; of: number }, request: JobRequest): Promise<Outcome> {
  const { card, record } = parent
  card.beginPart(position, request.worker)
  const context = createPartContext(parent, position.n, request)
  const outcome = await request.worker.run(context).catch((error: unknown) => {
    if (!(error instanceof ReadBackFailed)) throw error
    // The job has more to do, so treat this like any other read that fails on the way.
    throw error.cause ?? new Unavailable('read-failed', { service: `Proxmox ${record.cluster}`, cause: error })
  })

  await context.endExpectation({ succeeded: true })
  card.updateFields(numberFields(position.n, outcome.fields ?? []))
  card.endPart()
  return outcome
}

/**
 * Implements `step.runParts`: runs the requests in parallel, at most `atOnce` at a time, and returns their
 * results. The card shows how many parts have finished.
 */
export async function runParallelParts(
  parent: Run,
  stepName: string,
  requests: readonly JobRequest[],
  atOnce: number,
): Promise<PartResult[]> {
  const { card, record } = parent
  const { step, proxmox } = parent.createContext()
  const sharedProxmox = withSharedResources(proxmox)
  let finishedCount = 0
  card.showCount(stepName, finishedCount, requests.length)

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
      const result = await step.run(stepName, lockAndRunPart, index + 1)
      await turns.endTurn(index + 1, result)
      card.showCount(stepName, ++finishedCount, requests.length)
      return result
    } catch (error) {
      // Don't throw on a cancel until all parts have been visited. After a crash, a later part may still have a running
      // task that we need to follow.
      if (error instanceof Cancelled) return 'cancelled'
      throw error
    }
  })

  if (results.every((result) => result !== 'cancelled')) return results
  throw new Cancelled(record.id)
}

/**
 * Runs a parallel part. If an error affects only this part, returns it in the result so that the others can continue.
 * @throws Errors that affect all parts: the job was cancelled or lost, the whole cluster is unreachable, or a bug.
 */
async function tryPart(
  { scope, tasks }: Run,
  request: JobRequest,
  context: Context,
  part: number,
): Promise<PartResult> {
  const { record, ports } = scope
  try {
    const end = await request.worker.run(context).then(
      (outcome): WorkerEnd => ({ outcome }),
      (error: unknown) => {
        if (!(error instanceof ReadBackFailed)) throw error
        return recoverFromFailedRead(error, part, scope)
      },
    )
    const { warnings = [], isSkipped } = describeEnd(end, scope)
    const allWarnings = [...warnings, ...tasks.takeWarnings(`${part}/`)]
    return isSkipped ? { warnings: allWarnings, isSkipped } : { warnings: allWarnings }
  } catch (thrown) {
    const error = ports.explain(thrown)
    if (!error || !concernsOnePart(error)) throw thrown
    const { errors } = request.worker.text[record.language] as WorkerStrings
    return { error: toMessageError(context.strings, errors, error, { job: record.id, command: record.path }) }
  }
}

/** Returns whether the other parts can continue after this error, because it doesn't affect the whole cluster. */
const concernsOnePart = (error: UserError | Unavailable): boolean =>
  error instanceof UserError || concernsOneCall(error)

/**
 * Builds the context for part `n`. It numbers the part's card fields and thread messages, and translates with the texts
 * of the part's worker.
 */
function createPartContext(parent: Run, n: number, request: JobRequest): Context {
  const { record, card } = parent
  const context = parent.createContext(request, n)
  const texts = request.worker.text[record.language] as WorkerStrings
  card.registerPart(n, request.worker)

  return {
    ...context,
    job: { ...context.job, id: partJobId(record.id, n) },
    addCardFields: (fields) => context.addCardFields(numberFields(n, fields)),
    postInThread: (name, message, options) => context.postInThread(`${n}/${name}`, message, options),
    translate: createTranslate(texts.strings),
  }
}

const numberFields = (n: number, fields: Field[]) => fields.map((field) => ({ ...field, name: `${n}. ${field.name}` }))
