/**
 * Tells people when records have disappeared from Redis or were replaced by older copies.
 *
 * A signature proves that a record is genuine, but not that it is the newest, and a deleted record has none. The
 * monitor of `RecordCrypto` finds such losses. This file asks it every two seconds and reports what it has found.
 */
import { randomUUID } from 'node:crypto'
import type { LostRecord, RecordKind } from '../engine/store/record-monitor.ts'
import { postWarning } from './post-warning.ts'
import { type Runtime, strings } from './runtime.ts'

const checkIntervalMs = 2000
/** Every process may notice the same loss. Within this time, each kind of record is posted once. */
const noticeIntervalSeconds = 600

/** Reports records that Redis has lost, in the log, the audit trail and the channels. */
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

/** Names only the kinds: a record may belong to a cluster that the readers of a channel may not see. */
async function postNotice(lost: LostRecord[], runtime: Runtime): Promise<void> {
  const kinds: RecordKind[] = []
  for (const kind of new Set(lost.map((record) => record.kind))) {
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
