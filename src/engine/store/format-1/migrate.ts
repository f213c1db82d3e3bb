/**
 * Finds the signed records in format 1, the first layout of Quorum's data in Redis, and re-signs them in the current
 * shape. Records with an invalid signature are skipped, so a migration never makes a forged record valid.
 *
 * The generators only read. They yield `Conversion`s, whose `apply` only writes if the stored value hasn't changed
 * since it was read. Several processes can therefore migrate at the same time, and after a crash the next startup finds
 * only the records that still have the old shape.
 */
import type { Conversion, StoreContext } from '../migration.ts'
import { readRecord } from '../records.ts'
import { rewriteHash, rewriteString } from '../rewrite.ts'
import { scanKeys } from '../scan.ts'
import { oldSchedule, upgradeSchedule } from './drill-schedules.ts'
import { type Fields, parseFields } from './fields.ts'
import { type OldJob, oldJob, upgradeJob } from './jobs.ts'
import { upgradeProgress } from './steps.ts'

/**
 * Yields a conversion for each signed record in the old shape. Every record is checked individually, because a format 2
 * release may have run on the same data without converting it.
 */
export async function* findSignedRecords(migration: StoreContext): AsyncGenerator<Conversion> {
  yield* findJobs(migration)
  yield* findSchedules(migration)
  const { recordCrypto } = migration
  for await (const { kind, id, sealed, replace } of findSingleValues(migration)) {
    const reading = readRecord(kind, id, recordCrypto.verify(kind, id, sealed))
    if (reading.state === 'upgraded')
      yield { kind, id, apply: () => replace(recordCrypto.wrap(kind, id, reading.value)) }
  }
}

interface StoredValue {
  kind: string
  id: string
  sealed: string
  replace(sealed: string): Promise<unknown>
}

/** Yields the records that are stored as a single value, which `readRecord` can upgrade on their own. */
async function* findSingleValues({ redis, prefix }: StoreContext): AsyncGenerator<StoredValue> {
  async function readHashField(kind: string, id: string, key: string, field: string): Promise<StoredValue> {
    const sealed = (await redis.hget(key, field)) ?? ''
    return {
      kind,
      id,
      sealed,
      replace: (next) => rewriteHash(redis, key, { onlyIf: [field, sealed], set: { [field]: next } }),
    }
  }
  async function readStringKey(kind: string, id: string, key: string): Promise<StoredValue> {
    const sealed = (await redis.get(key)) ?? ''
    return { kind, id, sealed, replace: (next) => rewriteString(redis, key, sealed, next) }
  }
  for await (const { key, id } of scanKeys(redis, `${prefix}:pending:`, 'hash')) {
    yield readHashField('pending', id, key, 'sealed')
  }
  for await (const { key, id } of scanKeys(redis, `${prefix}:incidents:one:`, 'hash')) {
    yield readHashField('incident', id, key, 'sealed')
  }
  for await (const { key, id } of scanKeys(redis, `${prefix}:incidents:cursor:`, 'string')) {
    yield readStringKey('incident-cursor', id, key)
  }
  for await (const { key } of scanKeys(redis, `${prefix}:watch:`, 'hash')) {
    const watcher = key.replace(/:kept$/, '')
    const [revision, lastCursor] = await redis.hmget(key, 'revision', 'last')
    // The watcher's state is signed together with its revision and the cursor of its last event.
    yield readHashField('watch-memory', `${watcher}#${revision}.${lastCursor ?? 0}`, key, 'memory')
    yield readStringKey('watch-beat', watcher, `${watcher}:beat`)
  }
}

async function* findJobs(migration: StoreContext): AsyncGenerator<Conversion> {
  const { redis, prefix, recordCrypto } = migration
  for await (const { key, id } of scanKeys(redis, `${prefix}:run:`, 'hash')) {
    const hash = await redis.hgetall(key)
    const { data: job } = oldJob.safeParse(recordCrypto.verify('record', id, hash.record ?? ''))
    if (job) yield { kind: 'record', id, apply: () => convertJob({ key, id, hash, job }, migration) }
  }
}

/** Converts a job and its steps in a single write, because only the job's shape shows which format its steps have. */
async function convertJob(
  { key, id, hash, job }: { key: string; id: string; hash: Record<string, string>; job: OldJob },
  { redis, recordCrypto, tz }: StoreContext,
): Promise<void> {
  const progress: Fields = {}
  for (const [field, sealed] of Object.entries(hash)) {
    // Collect the progress fields that have a valid signature.
    const stored = /^(step|intent|upid):/.test(field) && recordCrypto.verify(`run ${field}`, id, sealed)
    if (stored) progress[field] = parseFields(stored).value
  }
  const fieldsToSet: Record<string, string> = { record: recordCrypto.wrap('record', id, upgradeJob(job, tz)) }
  for (const [field, value] of Object.entries(upgradeProgress(job, progress, Date.now()))) {
    fieldsToSet[field] = recordCrypto.wrap(`run ${field}`, id, { value })
  }
  await rewriteHash(redis, key, { onlyIf: ['record', hash.record!], set: fieldsToSet, remove: Object.keys(progress) })
}

async function* findSchedules(migration: StoreContext): AsyncGenerator<Conversion> {
  const { redis, prefix, recordCrypto } = migration
  const kind = 'drill-schedule'
  for await (const { key, id: cluster } of scanKeys(redis, `${prefix}:drill-schedules:`, 'hash')) {
    for (const [field, sealed] of Object.entries(await redis.hgetall(key))) {
      const id = `${cluster}/${field}`
      const { data: schedule } = oldSchedule.safeParse(recordCrypto.verify(kind, id, sealed))
      if (!schedule) continue
      const ticksKey = `${prefix}:drill-ticks:${cluster}:${field}`
      const apply = async (): Promise<void> => {
        const upgraded = upgradeSchedule(schedule, await readTicks(ticksKey, id, migration))
        await rewriteHash(redis, key, {
          onlyIf: [field, sealed],
          set: { [field]: recordCrypto.wrap(kind, id, upgraded) },
        })
        await redis.del(ticksKey)
      }
      yield { kind, id, apply }
    }
  }
}

/** Reads the validly signed events of a schedule's runs. See `upgradeSchedule` for the field names. */
async function readTicks(key: string, scheduleId: string, { redis, recordCrypto }: StoreContext): Promise<Fields> {
  const ticks: Fields = {}
  for (const [name, sealed] of Object.entries(await redis.hgetall(key))) {
    const tick = recordCrypto.verify('drill-tick', `${scheduleId}/${name}`, sealed)
    if (tick) ticks[name] = parseFields(tick).value
  }
  return ticks
}
