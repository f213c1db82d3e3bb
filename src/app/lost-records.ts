/**
 * Tells people when records have disappeared from Redis or were replaced by older copies.
 *
 * A signature proves that a record is genuine, but not that it is the newest, and a deleted record has none. The
 * monitor of `RecordCrypto` finds such losses. This file asks it every two seconds and reports what it has found.
 */
import { randomUUID } from 'node:crypto'
import { pause } from '../core/pause.ts'
import type { LostRecord, RecordKind } from '../engine/store/record-monitor.ts'
import { postWarning } from './post-warning.ts'
import { type Runtime, strings } from './runtime.ts'

const checkIntervalMs = 2000
/** Every process may notice the same loss. Within this time, each kind of record is posted once. */
const noticeIntervalSeconds = 600

/** Reports records that Redis has lost, in the log, the audit trail and the channels. Returns the function that stops it. */
export function watchForLostRecords(runtime: Runtime): () => void {
  const stop = new AbortController()
  void checkUntil(stop.signal, runtime)
  return () => stop.abort()
}

async function checkUntil(stop: AbortSignal, runtime: Runtime): Promise<void> {
  const { recordCrypto, log } = runtime
  const onError = (error: unknown) => log.error({ err: error }, 'lost records could not be reported')

  while (!stop.aborted) {
    const lost = await recordCrypto.monitor.check()
    if (lost.length > 0) {
      log.error({ records: lost }, 'records in Redis are missing or were replaced by an older copy')
      await Promise.all([writeAudit(lost, runtime).catch(onError), postNotice(lost, runtime).catch(onError)])
    }
    await pause(checkIntervalMs, stop)
  }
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
