/** A cluster whose UPS is on battery at the start of each test. */
import { afterAll, beforeAll, beforeEach } from 'vitest'
import type { Outage } from '../../../../src/features/power/ups/outage.ts'
import { CommandHarness } from '../../../commands/fixtures/harness.ts'

export const onMains = { state: 'read', source: 'mains', isBatteryLow: false, runtimeSeconds: 540 } as const
export const onBattery = { ...onMains, source: 'battery' } as const

export let harness: CommandHarness

export function beginCountdown(): void {
  const countdown = { state: 'running', endsAtMs: Date.now() + 600_000 }
  const outage = { stage: 'counting', status: onBattery, readAtMs: Date.now(), countdown }
  harness.power.upsState.outage = outage as unknown as Outage
}

/** Call it at the top of a test file. Its hooks set the variables above, and close what they have opened. */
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
    Object.assign(services, { clusterNames: ['main'], clusters: { names: ['main'], get: () => proxmox } })
  })
}
