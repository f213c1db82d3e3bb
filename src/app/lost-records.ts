/**
 * Warns users when records have disappeared from Redis or have been replaced by older copies.
 *
 * Records are signed, but a signature only proves that a record is genuine. It doesn't show that the record is the
 * latest version, or that another one was deleted. `RecordCrypto`'s monitor detects such losses. This file polls it
 * every two seconds and reports what it found.
 */
import { randomUUID } from 'node:crypto'
import type { LostRecord, RecordKind } from '../engine/store/record-monitor.ts'
import { postWarning } from './post-warning.ts'
import { type Runtime, strings } from './runtime.ts'

const checkIntervalMs = 2000
/** The minimum time between chat warnings about the same kind of record, since every process may notice the loss. */
const noticeIntervalSeconds = 600

/** Starts the loop that reports lost records in the log, the audit trail and the chat channels. */
export function watchForLostRecords(runtime: Runtime): void {
  runtime.loops.start({ name: 'lost-records', intervalMs: checkIntervalMs }, async ({ fail }) => {
    const lost = await runtime.recordCrypto.monitor.check()
    if (lost.length === 0) return

    runtime.log.error({ records: lost }, 'records in Redis are missing or were replaced by an older copy')
    await Promise.all([writeAudit(lost, runtime).catch(fail), postNotice(lost, runtime).catch(fail)])
  })
}

async function writeAudit(lost: LostRecord[], { audit }: Runtime): Promise<void> {
  const results = new Set(lost.map(({ kind, problem }) => `${kind}-${problem}`))
  await Promise.all([...results].map((result) => audit.log.append({ kind: 'lost', result })))
}

/**
 * Warns the channels. We only list the kinds of record, because a record may belong to a cluster that a channel's
 * readers aren't allowed to see.
 */
async function postNotice(lost: LostRecord[], runtime: Runtime): Promise<void> {
  const kinds: RecordKind[] = []
  for (const kind of new Set(lost.map((record) => record.kind))) {
    // `claimOnce` succeeds for only one process per interval, so each kind is announced once.
    if (await runtime.audit.log.claimOnce(`lost-${kind}`, noticeIntervalSeconds)) kinds.push(kind)
  }
  if (kinds.length === 0) return

  await postWarning(runtime, `lost-records-${randomUUID()}`, (language) => {
    const texts = strings[language].audit.lostRecords
    return {
      title: texts.title,
      text: [texts.text, ...kinds.map((kind) => `• ${texts.kinds[kind]}`), texts.hint].join('\n'),
    }
  })
}
