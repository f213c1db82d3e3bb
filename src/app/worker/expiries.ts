/**
 * Snapshots and temporary guests can have an expiry date. This file starts the loop that handles those that are due.
 */
import { checkExpiries } from '../../cluster/guests/expiry/expiry-check.ts'
import { ExpiryStore } from '../../cluster/guests/expiry/expiry-store.ts'
import type { ProcessContext } from '../features/types.ts'

const checkIntervalMs = 5000

export function startExpiryChecks({ runtime, services, clusters }: ProcessContext): ExpiryStore {
  const store = new ExpiryStore({ ...runtime, redis: runtime.queueRedis })
  runtime.loops.start({ name: 'expiries', intervalMs: checkIntervalMs }, () =>
    checkExpiries(store, services, clusters, runtime.now() / 1000),
  )
  return store
}
