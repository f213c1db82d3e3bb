/**
 * Lists the signed records that hold cards or command lines, and rewrites them. The conversions themselves are pure
 * functions in the other files of this folder, and return a record that already has the current shape unchanged.
 *
 * A record is only listed if its signature and shape are valid, so a conversion never makes a forged one valid. It is
 * only rewritten if it is still what we read, and keeps its expiry.
 */
import { canonical } from '../../../core/canonical.ts'
import type { Conversion, StoreContext } from '../migration.ts'
import { readRecord } from '../records.ts'
import { rewriteHash } from '../rewrite.ts'
import { scanKeys } from '../scan.ts'

export interface SignedRecord<T> {
  /** The purpose that the record is signed with. */
  kind: string
  id: string
  value: T
  replace(value: unknown): Promise<unknown>
}

/** Yields a conversion of the record to `converted`, unless the record is already the same. */
export function* replaceIfChanged(record: SignedRecord<unknown>, converted: unknown): Generator<Conversion> {
  const { kind, id, value, replace } = record
  if (canonical(converted) !== canonical(value)) yield { kind, id, apply: () => replace(converted) }
}

/** Returns the record in a signed text, or `undefined` if it isn't valid. `write` stores a new signed text. */
export function openSigned<T>(
  { kind, id, sealed }: { kind: string; id: string; sealed: string },
  { recordCrypto }: StoreContext,
  write: (sealed: string) => Promise<unknown>,
): SignedRecord<T> | undefined {
  const value = recordCrypto.verify(kind, id, sealed)
  if (value === undefined || readRecord(kind, id, value).state !== 'current') return undefined
  return { kind, id, value: value as T, replace: (next) => write(recordCrypto.wrap(kind, id, next)) }
}

/** Returns the record in a field of a hash, or `undefined` if it isn't valid. */
export function openField<T>(
  stored: { kind: string; id: string; key: string; field: string; sealed: string },
  context: StoreContext,
): SignedRecord<T> | undefined {
  const { key, field, sealed } = stored
  const write = (next: string) => rewriteHash(context.redis, key, { onlyIf: [field, sealed], set: { [field]: next } })
  return openSigned(stored, context, write)
}

/** Lists the cards or the pending orders. Each has a hash of its own, with the record in the field `sealed`. */
export async function* listSealed<T>(kind: 'card' | 'pending', context: StoreContext): AsyncGenerator<SignedRecord<T>> {
  const { redis, prefix } = context
  for await (const { key, id } of scanKeys(redis, `${prefix}:${kind}:`, 'hash')) {
    const sealed = (await redis.hget(key, 'sealed')) ?? ''
    const record = openField<T>({ kind, id, key, field: 'sealed', sealed }, context)
    if (record) yield record
  }
}
