/**
 * Converts the stored results of the steps that only read. A step that writes has kept its name, so an unfinished job
 * repeats no request.
 *
 * In format 4, a worker stored a failed read-back as its step's result. Today that step is left unfinished, so this
 * removes such a result, and the job reads again. Some steps also had a number as their key where they now have a word.
 */
import { z } from 'zod'
import type { OrderedJob } from '../../../core/order.ts'
import type { Conversion, StoreContext } from '../migration.ts'
import { rewriteHash } from '../rewrite.ts'
import { scanKeys } from '../scan.ts'

interface StepChange {
  /** The kinds of job that can have the step, also in one of their parts. */
  workers: readonly string[]
  from: string
  to: string
  /** Set if the old result is an `Observed`, and the new one is its value. */
  wasObserved?: true
}

const stepChanges: readonly StepChange[] = []

const Observed = z.union([
  z.strictObject({ isKnown: z.literal(true), value: z.unknown().optional() }),
  z.strictObject({ isKnown: z.literal(false), reason: z.object({}) }),
])
const UnverifiedOutcome = z.object({ verified: z.object({ isKnown: z.literal(false) }) })

type NewStep = { id: string; result: unknown } | 'removed' | 'unchanged'

/** Returns what becomes of a step. `id` has no part number, as in `check` or `change#0`. */
export function convertStep(worker: string, id: string, result: unknown): NewStep {
  if (UnverifiedOutcome.safeParse(result).success) return 'removed'

  const observed = Observed.safeParse(result).data
  const change = findChange(worker, id, observed !== undefined)
  if (!change) return 'unchanged'
  if (!change.wasObserved) return { id: change.to, result }

  // If the step has kept its ID, only the result shows whether it is already converted.
  if (!observed) return 'unchanged'
  return observed.isKnown ? { id: change.to, result: observed.value } : 'removed'
}

function findChange(
  worker: string,
  id: string,
  isObserved: boolean,
): Pick<StepChange, 'to' | 'wasObserved'> | undefined {
  // Many workers read a change back with `confirmChange`, which stored an `Observed` under the key 0.
  if (isObserved && id.endsWith('#0')) return { to: id.replace(/0$/, 'read-back'), wasObserved: true }
  return stepChanges.find(({ workers, from }) => from === id && workers.includes(worker))
}

export async function* findJobSteps({ redis, prefix, recordCrypto }: StoreContext): AsyncGenerator<Conversion> {
  for await (const { key, id: jobId } of scanKeys(redis, `${prefix}:run:`, 'hash')) {
    const { record = '', ...fields } = await redis.hgetall(key)
    const job = recordCrypto.verify('record', jobId, record) as OrderedJob | undefined
    if (!job) continue

    const set: Record<string, string> = {}
    const remove: string[] = []
    for (const [field, signed] of Object.entries(fields)) {
      // For example, `step:2/change#0` splits into `step:2/` and `change#0`.
      const [, start, id] = /^(step:(?:\d+\/)?)(.+)$/.exec(field) ?? []
      if (id === undefined) continue
      const stored = recordCrypto.verify(`run ${field}`, jobId, signed) as { value: { result?: unknown } } | undefined
      const step = stored ? convertStep(job.worker, id, stored.value.result) : 'unchanged'
      if (step === 'unchanged') continue

      remove.push(field)
      if (step === 'removed') continue
      set[start + step.id] = recordCrypto.wrap(`run ${start}${step.id}`, jobId, { value: { result: step.result } })
    }

    if (remove.length === 0) continue
    yield {
      kind: 'record',
      id: jobId,
      apply: () => rewriteHash(redis, key, { onlyIf: ['record', record], set, remove }),
    }
  }
}
