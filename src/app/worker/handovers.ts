import { repeat } from '../../core/repeat.ts'
import type { Post } from '../../features/incidents/cards/post-incident.ts'
import { Handovers } from '../../features/recap/handovers.ts'
import type { DispatchServices } from '../../orders/events.ts'
import { openRecipients } from '../contacts.ts'
import type { Runtime } from '../runtime.ts'

const lookIntervalMs = 3000

/** Posts a recap whenever the person on call changes. Returns a function that stops it. */
export function startHandovers(
  runtime: Runtime,
  services: DispatchServices,
  posts: (cluster: string) => readonly Post[],
): () => void {
  const { queueRedis, prefix, recordCrypto, log } = runtime
  const { reachOf, renderContextOf } = openRecipients(runtime)
  const handovers = new Handovers({
    redis: queueRedis,
    prefix,
    recordCrypto,
    services,
    posts,
    accountsOf: (person) => reachOf(person).accounts,
    renderContextOf,
  })

  const stopping = new AbortController()
  const onError = (error: Error): void => log.warn({ error: error.message }, 'the handover could not be posted')
  void repeat(() => handovers.postIfDue(), { intervalMs: lookIntervalMs, signal: stopping.signal, onError })

  return () => stopping.abort()
}
