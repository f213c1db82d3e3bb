/**
 * The parts that the migrations of stored data share. Finding a record is separate from converting it, so that
 * `openStore` can use the same search to detect the format of data without changing anything.
 */
import { z } from 'zod'
import type { Keyspace } from './record-crypto.ts'
import { describeFault, type UnreadableRecord } from './records.ts'

export interface StoreContext extends Keyspace {
  /** The time zone for records that were stored without one. */
  tz: string
  onUnreadable(record: UnreadableRecord): void
}

/** The conversion of one record, which has been found and not yet written. */
export interface Conversion {
  kind: string
  id: string
  apply(): Promise<unknown>
}

/** A record that cannot be converted is reported and stays as it is. An error of Redis ends the migration, to be resumed. */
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
