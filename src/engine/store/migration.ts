/**
 * Types and helpers shared by the migrations of stored data. Finding an outdated record is separate from converting it,
 * so that `openStore` can use the same search to detect the data's format without changing anything.
 */
import { z } from 'zod'
import type { Keyspace } from './record-crypto.ts'
import { describeFault, type UnreadableRecord } from './records.ts'

export interface StoreContext extends Keyspace {
  /** The time zone for records that were stored without one. */
  tz: string
  onUnreadable(record: UnreadableRecord): void
}

/** A pending conversion of one record. Nothing is written until `apply` is called. */
export interface Conversion {
  kind: string
  id: string
  apply(): Promise<unknown>
}

/**
 * Applies the conversions one by one. A record that can't be parsed is reported to `onUnreadable` and left unchanged.
 * Any other error, such as a Redis failure, aborts the migration, which can be resumed later.
 */
export async function applyConversions(
  conversions: AsyncIterable<Conversion>,
  { onUnreadable }: StoreContext,
): Promise<void> {
  for await (const { kind, id, apply } of conversions) {
    try {
      await apply()
    } catch (error) {
      if (!(error instanceof z.ZodError || error instanceof SyntaxError)) throw error
      onUnreadable({ kind, id, reason: describeFault(error) })
    }
  }
}
