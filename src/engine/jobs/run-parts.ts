import { Refused, type Unavailable } from '../../core/errors.ts'
import { fill } from '../../core/language.ts'
import type { Field } from '../../core/message.ts'
import type { Unobserved } from '../../core/observed.ts'
import { mapParallel } from '../../core/parallel.ts'
import {
  type JobRequest,
  type Outcome,
  type PartResult,
  partJobId,
  type RunContext,
  type WorkerWords,
} from '../../core/worker.ts'
import { withSharedResources } from '../../proxmox/cache.ts'
import { toMessageError } from '../../syntax/refusal.ts'
import { markUnverified } from './read-back.ts'
import type { RunCard } from './run-card.ts'
import type { RunPorts } from './run-options.ts'
import type { JobRecord } from './runs.ts'

type Context = RunContext<unknown, WorkerWords>

/** The run of a job that is made of other jobs. */
interface Parent {
  record: JobRecord
  request: JobRequest
  card: RunCard
  ports: RunPorts
  /** Collects the read-backs of parts that are unknown. */
  unverifiedParts: Unobserved[]
  takeTaskWarnings(part: number): string[]
  /** The context of this run, with the payload and the rights of a part. */
  contextFor(request: JobRequest): Context
}

/** Runs another kind of job as part `n` of this one. The card shows its steps. */
export async function runPart(parent: Parent, place: { n: number; of: number }, request: JobRequest): Promise<Outcome> {
  const { card, record } = parent
  card.part = { ...place, words: request.worker.text[record.language] as WorkerWords }
  const context = contextOfPart(parent, place.n, request)
  const outcome = await request.worker.run(context)
  await context.endExpectation({ succeeded: true })
  card.updateFields(numbered(place.n, outcome.fields ?? []))
  card.part = undefined

  if (outcome.verified?.isKnown === false) parent.unverifiedParts.push(outcome.verified)
  return markUnverified(outcome, record, context.words)
}

/** See `RunContext.parallelParts`. The card shows how many have ended. */
export async function runParallelParts(
  parent: Parent,
  stepName: string,
  requests: readonly JobRequest[],
  atOnce: number,
): Promise<PartResult[]> {
  const { step, proxmox } = parent.contextFor(parent.request)
  const shared = withSharedResources(proxmox)
  let ended = 0
  parent.card.showCount(stepName, ended, requests.length)
  return mapParallel(requests, atOnce, async (request, i) => {
    const context = { ...contextOfPart(parent, i + 1, request), proxmox: shared }
    const result = await step(stepName, () => tryPart(parent, request, context, i + 1), i + 1)
    parent.card.showCount(stepName, ++ended, requests.length)
    return result
  })
}

/** @throws what concerns all parts: the job was cancelled or lost, the whole cluster does not answer, a bug */
async function tryPart(
  { record, ports, takeTaskWarnings }: Parent,
  { worker }: JobRequest,
  context: Context,
  part: number,
): Promise<PartResult> {
  try {
    const { warnings = [], isSkipped } = markUnverified(await worker.run(context), record, context.words)
    const allWarnings = [...warnings, ...takeTaskWarnings(part)]
    return isSkipped ? { warnings: allWarnings, isSkipped } : { warnings: allWarnings }
  } catch (thrown) {
    const error = ports.explain(thrown)
    if (!error || !concernsOnePart(error)) throw thrown
    const { refusals } = worker.text[record.language] as WorkerWords
    return { error: toMessageError(context.words, refusals, error, { job: record.id, command: record.path }) }
  }
}

const concernsOnePart = (error: Refused | Unavailable): boolean =>
  error instanceof Refused || ['node-unreachable', 'outcome-unknown'].includes(error.code)

/** The steps of part 2 are stored under names that begin with `2/`. */
function contextOfPart({ record, card, contextFor }: Parent, n: number, request: JobRequest): Context {
  const context = contextFor(request)
  const texts = request.worker.text[record.language] as WorkerWords
  card.wordsByPart.set(n, texts)

  const inPart = (name: string) => `${n}/${name}`
  return {
    ...context,
    job: { ...context.job, id: partJobId(record.id, n) },
    step: (name, work, round) => context.step(inPart(name), work, round),
    effect: (name, look, round) => context.effect(inPart(name), look, round),
    change: (name, look, round) => context.change(inPart(name), look, round),
    secret: (name, ask) => context.secret(inPart(name), ask),
    follow: (name, upid) => context.follow(inPart(name), upid),
    shows: (fields) => context.shows(numbered(n, fields)),
    says: (name, message, options) => context.says(inPart(name), message, options),
    say: (key, values) => fill(texts.words?.[key] ?? `{${key}}`, values),
  }
}

const numbered = (n: number, fields: Field[]) => fields.map((field) => ({ ...field, name: `${n}. ${field.name}` }))
