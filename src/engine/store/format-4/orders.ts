/**
 * Converts what is stored of users' commands: pending orders, jobs and conversations. Their lines and arguments lose
 * `limit:`, and a job's fields and results get one form.
 *
 * Confirmations and approvals stay valid. They are bound to a hash of the worker, its payload and the cluster's state,
 * none of which changes here.
 */

import type { PendingOrder } from '../../../core/cards/pending-order.ts'
import type { Turn } from '../../../core/conversation.ts'
import type { Order, OrderedJob } from '../../../core/order.ts'
import type { JobView } from '../../../core/worker.ts'
import type { Conversion, StoreContext } from '../migration.ts'
import { scanKeys } from '../scan.ts'
import { renameLimitInLine, renameLimitInValues } from './command-lines.ts'
import { listShownFields, toOneFormWithin } from './one-form.ts'
import { listSealed, openField, openSigned, replaceIfChanged } from './signed-records.ts'

export async function* findPendingOrders(context: StoreContext): AsyncGenerator<Conversion> {
  const reviewsKey = `${context.prefix}:card-reviews`
  for await (const record of listSealed<PendingOrder>('pending', context)) {
    const { kind, id, value } = record
    yield* replaceIfChanged(record, { ...value, order: convertOrder(value.order) })

    // List each question for a review, so that its card says by itself when it has expired.
    const needsReview = value.kind !== 'wait' && (await context.redis.zscore(reviewsKey, id)) === null
    if (needsReview) yield { kind, id, apply: () => context.redis.zadd(reviewsKey, value.expiresAt + 1, id) }
  }
}

export async function* findJobs(context: StoreContext): AsyncGenerator<Conversion> {
  const { redis, prefix } = context
  for await (const { key, id } of scanKeys(redis, `${prefix}:run:`, 'hash')) {
    for (const [field, sealed] of Object.entries(await redis.hgetall(key))) {
      // Each step has a field of its own, named `step:NAME`.
      const convert = jobFieldConversions.get(field.split(':')[0]!)
      if (!convert) continue

      const kind = field === 'record' ? field : `run ${field}`
      const record = openField<never>({ kind, id, key, field, sealed }, context)
      if (record) yield* replaceIfChanged(record, convert(record.value))
    }
  }
}

const jobFieldConversions = new Map<string, (stored: never) => unknown>([
  ['record', convertJob],
  // The newer plan of a job without a plan hash is a copy of the whole job.
  ['plan', ({ value }: { value: OrderedJob }) => ({ value: convertJob(value) })],
  ['view', convertView],
  ['step', toOneFormWithin],
])

function convertJob(old: Pick<OrderedJob, 'shows'> & Partial<OrderedJob>): unknown {
  const job = { ...old, shows: listShownFields(old.shows) }
  return job.line === undefined ? job : convertOrder(job as OrderedJob)
}

/** Converts the line that the error of a failed job suggests typing again. */
function convertView(view: Pick<JobView, 'error'>): unknown {
  const { error } = view
  if (typeof error?.values.line !== 'string') return view
  return { ...view, error: { ...error, values: { ...error.values, line: renameLimitInLine(error.values.line) } } }
}

function convertOrder<T extends Order>(old: T): T {
  const order = { ...old, line: renameLimitInLine(old.line), values: renameLimitInValues(old.path, old.values) }
  if (old.formLine !== undefined) order.formLine = renameLimitInLine(old.formLine)
  if (old.laterLines) order.laterLines = old.laterLines.map(renameLimitInLine)
  return order
}

/** Replaces each copy of an entry in a list. KEYS: list. ARGV: old entry, new entry. */
const replaceEntryScript = `
for index, entry in ipairs(redis.call('LRANGE', KEYS[1], 0, -1)) do
  if entry == ARGV[1] then redis.call('LSET', KEYS[1], index - 1, ARGV[2]) end
end`

export async function* findTurns(context: StoreContext): AsyncGenerator<Conversion> {
  const { redis, prefix } = context
  for await (const { key, id } of scanKeys(redis, `${prefix}:conversation:`, 'list')) {
    for (const sealed of await redis.lrange(key, 0, -1)) {
      const write = (next: string) => redis.eval(replaceEntryScript, 1, key, sealed, next)
      const record = openSigned<Turn>({ kind: 'turn', id, sealed }, context, write)
      if (record) yield* replaceIfChanged(record, convertTurn(record.value))
    }
  }
}

function convertTurn(old: Turn): Turn {
  const { line, sentence, request } = old
  const turn = { ...old }
  if (line !== undefined) turn.line = renameLimitInLine(line)
  if (sentence !== undefined) turn.sentence = renameLimitInLine(sentence)
  if (request) turn.request = { ...request, values: renameLimitInValues(request.path, request.values) }
  return turn
}
