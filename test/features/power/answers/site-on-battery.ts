/** Shared setup for tests that need a cluster whose UPS is on battery at the start of each test. */

import { afterAll, beforeAll, beforeEach } from 'vitest'
import type { Outage } from '../../../../src/features/power/ups/outage.ts'
import { LimitedClusters } from '../../../../src/orders/limited-clusters.ts'
import { CommandHarness } from '../../../commands/fixtures/harness.ts'

export const onMains = { state: 'read', source: 'mains', isBatteryLow: false, runtimeSeconds: 540 } as const
export const onBattery = { ...onMains, source: 'battery' } as const

export let harness: CommandHarness

/** Sets the UPS state to a running countdown, with ten minutes left until the automatic shutdown. */
export function beginCountdown(): void {
  const countdown = { state: 'running', endsAtMs: Date.now() + 600_000 }
  const outage = { stage: 'counting', status: onBattery, readAtMs: Date.now(), countdown }
  harness.power.upsState.outage = outage as unknown as Outage
}

/** Registers the hooks that open, reset and close `harness`. Call it at the top of a test file. */
export function useSiteOnBattery(): void {
  beforeAll(async () => {
    harness = await CommandHarness.open()
  })
  afterAll(() => harness.close())

  beforeEach(() => {
    const { power, services, proxmox } = harness
    power.ups = onBattery
    power.upsState = { version: 0 }
    power.readUps = async () => power.ups
    Object.assign(services, {
      clusterNames: ['main'],
      clusters: new LimitedClusters({ names: ['main'], get: () => proxmox }),
    })
  })
}
