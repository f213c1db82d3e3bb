/** Provides the `top` command with earlier samples of the guests' usage counters, which the cluster watcher saves. */
import { type CounterStore, openCounterStore } from '../../features/usage/counters.ts'
import type { Feature } from './types.ts'

declare module '../../core/services.ts' {
  interface Services {
    counters: CounterStore
  }
}

export const usageFeature = {
  services: ({ runtime: { queueRedis, prefix, recordCrypto } }) => ({
    counters: openCounterStore({ redis: queueRedis, prefix, recordCrypto }),
  }),
} satisfies Feature
