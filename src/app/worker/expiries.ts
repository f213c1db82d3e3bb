/** Snapshots and temporary guests can have an expiry date. This loop notices when one has come. */
import { checkExpiries } from '../../cluster/guests/expiry/expiry-check.ts'
import { ExpiryStore } from '../../cluster/guests/expiry/expiry-store.ts'
import { repeat } from '../../core/repeat.ts'
import type { DispatchServices } from '../../orders/events.ts'
import type { Runtime } from '../runtime.ts'

const checkIntervalMs = 5000

/** Checks the expiry dates of snapshots and temporary guests until `stop` is called. */
export function startExpiryChecks(runtime: Runtime, services: DispatchServices) {
  const store = new ExpiryStore({ ...runtime, redis: runtime.queueRedis })
  const stopping = new AbortController()
  void repeat(() => checkExpiries(store, services, runtime.now() / 1000), {
    intervalMs: checkIntervalMs,
    signal: stopping.signal,
    onError: (error) => runtime.log.warn({ error: error.message }, 'expiry dates'),
  })
  return { store, stop: () => stopping.abort() }
}
