/**
 * Defines the format, which is the version number of the layout of Quorum's data. The number is stored in Redis as a
 * signed record that we call the "format mark". `openStore` migrates data with a lower number. Data with a higher
 * number is rejected, because this release could misread it.
 */
import { z } from 'zod'
import type { Redis } from './redis.ts'

/**
 * The format that this release writes. Formats 1 and 2 had no format mark. See docs/reference/old-releases.md for what
 * changed in each format.
 */
export const currentFormat = 5

export const formatKey = (prefix: string): string => `${prefix}:format`

/**
 * The schema of the format mark. `hasAdopted` means that the unsigned data from format 1 has been signed, which must
 * never happen a second time.
 */
export const formatMark = z.object({ format: z.number(), hasAdopted: z.boolean() })
export type FormatMark = z.output<typeof formatMark>

/** Thrown if the stored data can't be used. The message tells the admin what to do. */
export class StoreRefused extends Error {
  override readonly name = 'StoreRefused'
}

/**
 * Throws `StoreRefused` if the data in Redis has a newer format than this release supports. Doesn't verify the mark's
 * signature, because a newer format may compute signatures differently.
 */
export async function refuseNewerFormat(redis: Redis, prefix: string): Promise<void> {
  const [mark] = await redis.mget(formatKey(prefix))
  const format = Number(/"format":(\d+)/.exec(mark ?? '')?.[1] ?? 0)
  if (format <= currentFormat) return
  throw new StoreRefused(
    `The data in Redis has format ${format}, which a newer Quorum wrote. This version reads formats 1 to ${currentFormat}. Nothing was changed. ` +
      'Install the newer version, or go back to a backup from before the upgrade: quorum restore FILE --replace',
  )
}
