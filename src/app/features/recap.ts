/** Posts a handover, a recap of the last shift, whenever the person on call changes. */
import { repeat } from '../../core/repeat.ts'
import { Handovers } from '../../features/recap/handovers.ts'
import { openIncidents } from './incidents/incidents.ts'
import { openRecipients } from './oncall/contacts.ts'
import type { Feature, ProcessContext } from './types.ts'

const checkIntervalMs = 3000

export const recapFeature = {
  startInWorkerProcess: (context) => ({ abort: startHandovers(context) }),
} satisfies Feature

/** Returns a function that stops the loop. */
function startHandovers({ runtime, services, lab }: ProcessContext): () => void {
  const { queueRedis, prefix, recordCrypto, log } = runtime
  const { reachOf, renderContextOf } = openRecipients(runtime)
  const handovers = new Handovers({
    redis: queueRedis,
    prefix,
    recordCrypto,
    services,
    posts: openIncidents(runtime, lab).posts,
    accountsOf: (person) => reachOf(person).accounts,
    renderContextOf,
  })

  const stopping = new AbortController()
  const onError = (error: Error): void => log.warn({ error: error.message }, 'the handover could not be posted')
  void repeat(() => handovers.postIfDue(), { intervalMs: checkIntervalMs, signal: stopping.signal, onError })

  return () => stopping.abort()
}
