/**
 * The version of the layout of Quorum's data. It is stored in Redis as a signed record, the "format mark". `openStore`
 * migrates data with a lower number, and a process refuses data with a higher one, which it could misread.
 */
import { z } from 'zod'
import type { Redis } from './redis.ts'

/** Formats 1 and 2 have no mark. docs/reference/old-releases.md says what each format changed. */
export const currentFormat = 4

export const formatKey = (prefix: string): string => `${prefix}:format`

/** `hasAdopted`: unsigned data of format 1 has been signed, which must never happen again. */
export const formatMark = z.object({ format: z.number(), hasAdopted: z.boolean() })
export type FormatMark = z.output<typeof formatMark>

/** The stored data cannot be used. The message says what to do. */
export class StoreRefused extends Error {
  override readonly name = 'StoreRefused'
}

/** Reads the number without checking its signature, which a newer format may make differently. */
export async function refuseNewerFormat(redis: Redis, prefix: string): Promise<void> {
  const [mark] = await redis.mget(formatKey(prefix))
  const format = Number(/"format":(\d+)/.exec(mark ?? '')?.[1] ?? 0)
  if (format <= currentFormat) return
  throw new StoreRefused(
    `The data in Redis has format ${format}, which a newer Quorum wrote. This version reads formats 1 to ${currentFormat}. Nothing was changed. ` +
      'Install the newer version, or go back to a backup from before the upgrade: quorum restore FILE --replace',
  )
}
