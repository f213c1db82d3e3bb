/**
 * Prepares the data in Redis when a process starts: refuses what it cannot use, and migrates what is old.
 *
 * Quorum signs its records, and their layout has a version, the format. Formats 1 and 2 did not store that number, so
 * it is detected from the records. Format 1 also left some data unsigned, which its migration signs ("adopts"). That
 * must happen only once, or anybody who can write to Redis could have forged data signed. So the adoption is recorded
 * in the format mark, in a file on the host and in the audit trail.
 */

import type { Log } from '../../core/log.ts'
import { currentFormat, type FormatMark, formatKey, formatMark, refuseNewerFormat, StoreRefused } from './format.ts'
import { findUnsignedRecords } from './format-1/adopt.ts'
import { findSignedRecords } from './format-1/migrate.ts'
import { FormatFile } from './format-file.ts'
import { checkKeyFit } from './key-fit.ts'
import { applyConversions, type Conversion, type StoreContext } from './migration.ts'
import { rewriteString } from './rewrite.ts'
import { scanKeys } from './scan.ts'

interface StoreOptions extends StoreContext {
  key: Buffer
  dataDir: string
  /** The audit trail tells a host that has never seen this store about an earlier migration. */
  audit: { hasMigration(): Promise<boolean>; addMigration(): Promise<void> }
  log: Pick<Log, 'info' | 'warn'>
}

/**
 * Brings the data to the current format. The format mark, a signed version number in Redis, is raised last and every
 * conversion is atomic. So a start that was interrupted is resumed by the next one, and processes that start together
 * need no lock.
 * @throws StoreRefused for a newer format, or data that was signed with another key
 */
export async function openStore(store: StoreOptions): Promise<void> {
  await refuseNewerFormat(store.redis, store.prefix)
  await refuseOtherKey(store)

  const formatFile = new FormatFile(store.dataDir, store.prefix)
  for (;;) {
    const sealed = (await store.redis.mget(formatKey(store.prefix)))[0] ?? ''
    const { data: mark } = formatMark.safeParse(store.recordCrypto.verify('format', '', sealed))

    if (!mark) {
      const format = await detectFormat(store, formatFile)
      await writeMark(store, sealed, { format, hasAdopted: formatFile.has('adopted') })
    } else if (mark.format === 1) {
      await migrateFormat1(store, formatFile, sealed)
    } else if (mark.format === 3) {
      await migrateFormat3(store, mark, sealed)
    } else {
      return formatFile.add(mark.hasAdopted ? 'adopted' : 'opened')
    }
  }
}

/** With the wrong key, Quorum would discard valid records as forged and permanently break the audit trail's chain. */
async function refuseOtherKey(store: StoreOptions): Promise<void> {
  if ((await checkKeyFit(store)) !== 'other-key') return
  throw new StoreRefused(
    `The data in Redis was signed with another key. Nothing was changed. Set QUORUM_KEY to that key, or copy the file "key" from the earlier data folder to ${store.dataDir}. ` +
      `To start empty with a new key, write redis: { prefix: ${store.prefix}-2 } in quorum.yaml.`,
  )
}

const writeMark = ({ redis, prefix, recordCrypto }: StoreOptions, before: string, mark: FormatMark): Promise<boolean> =>
  rewriteString(redis, formatKey(prefix), before, recordCrypto.wrap('format', '', mark))

/**
 * Data of format 2 only lacks the mark, so it counts as current. Unsigned data means format 1 only if no later version
 * is known to have run.
 */
async function detectFormat(store: StoreOptions, formatFile: FormatFile): Promise<number> {
  if (await hasAny(findSignedRecords(store))) return 1
  if (formatFile.has('opened') || formatFile.has('adopted') || (await hasSignedCard(store))) return currentFormat
  return (await hasAny(findUnsignedRecords(store))) ? 1 : currentFormat
}

const hasAny = async (conversions: AsyncGenerator<Conversion>): Promise<boolean> => !(await conversions.next()).done

async function hasSignedCard({ redis, prefix }: StoreOptions): Promise<boolean> {
  for await (const { key } of scanKeys(redis, `${prefix}:card:`, 'hash')) {
    if (await redis.hexists(key, 'sealed')) return true
  }
  return false
}

async function migrateFormat1(store: StoreOptions, formatFile: FormatFile, sealedMark: string): Promise<void> {
  const { audit, log } = store
  const formats = { from: 1, to: currentFormat }
  log.info(formats, 'migrating the stored data')

  const wasAdopted = formatFile.has('adopted') || (await audit.hasMigration())
  if (!wasAdopted) await applyConversions(findUnsignedRecords(store), store)
  await applyConversions(findSignedRecords(store), store)

  const hasRaisedMark = await writeMark(store, sealedMark, { format: currentFormat, hasAdopted: true })
  if (!hasRaisedMark) return

  await audit.addMigration()
  if (wasAdopted) log.warn(formats, 'this data was migrated before, so its unsigned cards and job states stay ignored')
  log.info(formats, 'the stored data is migrated')
}

/**
 * Every record of format 3 is valid in format 4. The higher mark keeps older releases away, which would misread newer records:
 * one that knows no `at:` runs a job that is hours late without asking.
 */
async function migrateFormat3(store: StoreOptions, mark: FormatMark, sealedMark: string): Promise<void> {
  const hasRaisedMark = await writeMark(store, sealedMark, { ...mark, format: 4 })
  if (hasRaisedMark) store.log.info({ from: 3, to: 4 }, 'the stored data is migrated')
}
