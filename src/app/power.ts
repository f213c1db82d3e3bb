import type { Power } from '../features/power/power.ts'
import { ShutdownStore } from '../features/power/shutdown-store.ts'
import type { Runtime } from './runtime.ts'

/** Connects `cluster shutdown` and `cluster start` to their record, to the UPS and to the configuration. */
export function openPower({ queueRedis, prefix, seal }: Runtime): Power {
  const shutdowns = new ShutdownStore(queueRedis, prefix, seal)

  return {
    readShutdown: (cluster) => shutdowns.readNewest(cluster),
    saveShutdown: (cluster, record) => shutdowns.save(cluster, record),
    readUps: async () => ({ state: 'not-configured' }),
    findUpsRule: () => undefined,
    findOwnPlace: () => ({ kind: 'not-stated' }),
  }
}
