/**
 * Prepares the data in Redis at startup: rejects data that this process can't use, and migrates data in an older
 * format.
 *
 * Quorum signs its records, and their layout has a version number called the format. That number is stored in a signed
 * record, the "format mark". Formats 1 and 2 had no mark, so they are detected from the records themselves.
 *
 * Format 1 also left some data unsigned, which its migration signs ("adopts"). This must only ever happen once, or
 * anyone with write access to Redis could get forged data signed. We therefore record the adoption in three places: the
 * format mark, a file on the host and the audit trail.
 */

import type { Log } from '../../core/log.ts'
import { currentFormat, type FormatMark, formatKey, formatMark, refuseNewerFormat, StoreRefused } from './format.ts'
import { findUnsignedRecords } from './format-1/adopt.ts'
import { findSignedRecords } from './format-1/migrate.ts'
import { type Format4Context, findFormat4Records } from './format-4/migrate.ts'
import { FormatFile } from './format-file.ts'
import { checkKeyFit } from './key-fit.ts'
import { applyConversions, type Conversion } from './migration.ts'
import { rewriteString } from './rewrite.ts'
import { scanKeys } from './scan.ts'

interface StoreOptions extends Format4Context {
  key: Buffer
  dataDir: string
  /**
   * Access to the audit trail, from which a host that has never seen this store can learn about an earlier migration.
   */
  audit: { hasMigration(): Promise<boolean>; addMigration(): Promise<void> }
  log: Pick<Log, 'info' | 'warn'>
}

/**
 * Migrates the data to the current format. Each conversion is atomic and the format mark is updated last, so an
 * interrupted migration resumes at the next startup, and processes that start at the same time don't need a lock.
 * @throws StoreRefused if the data has a newer format or was signed with a different key
 */
export async function openStore(store: StoreOptions): Promise<void> {
  await refuseNewerFormat(store.redis, store.prefix)
  await refuseOtherKey(store)

  const formatFile = new FormatFile(store.dataDir, store.prefix)
  // Take one step at a time and then read the mark again, since another process may be migrating too.
  for (;;) {
    // Unlike `GET`, `MGET` doesn't throw if someone has replaced the key with one of another type.
    const sealed = (await store.redis.mget(formatKey(store.prefix)))[0] ?? ''
    const { data: mark } = formatMark.safeParse(store.recordCrypto.verify('format', '', sealed))

    if (!mark) {
      const format = await detectFormat(store, formatFile)
      await writeMark(store, sealed, { format, hasAdopted: formatFile.has('adopted') })
    } else if (mark.format === 1) {
      await migrateFormat1(store, formatFile, sealed)
    } else if (mark.format < currentFormat) {
      await migrateFormat4(store, mark, sealed)
    } else {
      // The data is up to date. Record on this host that we have seen its format mark.
      return formatFile.add(mark.hasAdopted ? 'adopted' : 'opened')
    }
  }
}

/**
 * Throws if the data was signed with a different key. With the wrong key, Quorum would discard valid records as forged
 * and permanently break the audit trail's chain.
 */
async function refuseOtherKey(store: StoreOptions): Promise<void> {
  if ((await checkKeyFit(store)) !== 'other-key') return
  throw new StoreRefused(
    `The data in Redis was signed with another key. Nothing was changed. Set QUORUM_KEY to that key, or copy the file "key" from the earlier data folder to ${store.dataDir}. ` +
      `To start empty with a new key, write redis: { prefix: ${store.prefix}-2 } in quorum.yaml.`,
  )
}

/** Writes the format mark if its stored text is still `before`. Returns `false` if another process changed it first. */
const writeMark = ({ redis, prefix, recordCrypto }: StoreOptions, before: string, mark: FormatMark): Promise<boolean> =>
  rewriteString(redis, formatKey(prefix), before, recordCrypto.wrap('format', '', mark))

/**
 * Detects the format of data that has no valid format mark.
 *
 * Format 2 only differs in not having a mark, so it is treated as format 4. Signed records in an outdated shape mean
 * format 1. Unsigned records only mean format 1 if there is no sign that a later release has run.
 */
async function detectFormat(store: StoreOptions, formatFile: FormatFile): Promise<number> {
  if (await hasAny(findSignedRecords(store))) return 1

  const hasLaterReleaseRun = formatFile.has('opened') || formatFile.has('adopted') || (await hasSignedCard(store))
  if (!hasLaterReleaseRun && (await hasAny(findUnsignedRecords(store)))) return 1
  return (await hasAny(findFormat4Records(store))) ? 4 : currentFormat
}

const hasAny = async (conversions: AsyncGenerator<Conversion>): Promise<boolean> => !(await conversions.next()).done

/** Returns whether any card is signed, which shows that a later release has run, because format 1 didn't sign cards. */
async function hasSignedCard({ redis, prefix }: StoreOptions): Promise<boolean> {
  for await (const { key } of scanKeys(redis, `${prefix}:card:`, 'hash')) {
    if (await redis.hexists(key, 'sealed')) return true
  }
  return false
}

async function migrateFormat1(store: StoreOptions, formatFile: FormatFile, sealedMark: string): Promise<void> {
  const { audit, log } = store
  const formats = { from: 1, to: 4 }
  log.info(formats, 'migrating the stored data')

  const wasAdopted = formatFile.has('adopted') || (await audit.hasMigration())
  if (!wasAdopted) await applyConversions(findUnsignedRecords(store), store)
  await applyConversions(findSignedRecords(store), store)

  const hasRaisedMark = await writeMark(store, sealedMark, { format: 4, hasAdopted: true })
  if (!hasRaisedMark) return

  await audit.addMigration()
  if (wasAdopted) log.warn(formats, 'this data was migrated before, so its unsigned cards and job states stay ignored')
  log.info(formats, 'the stored data is migrated')
}

/**
 * Upgrades from format 4, and from format 3, all of whose records are valid in format 4.
 *
 * The higher number also locks out older releases, which would misread newer records. For example, they would show
 * every message of the web chat to everybody who has a role in its channel.
 */
async function migrateFormat4(store: StoreOptions, mark: FormatMark, sealedMark: string): Promise<void> {
  await applyConversions(findFormat4Records(store), store)

  const hasRaisedMark = await writeMark(store, sealedMark, { ...mark, format: 5 })
  if (hasRaisedMark) store.log.info({ from: mark.format, to: 5 }, 'the stored data is migrated')
}
