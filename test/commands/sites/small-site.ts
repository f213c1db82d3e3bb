/** Opens a simulated small site (a single host or a pair of nodes) that is closed when the current test finishes. */
import { onTestFinished } from 'vitest'
import type { SimOptions } from '../../../src/simulator/sim.ts'
import { CommandHarness } from '../fixtures/harness.ts'

export async function openSite(options: SimOptions): Promise<CommandHarness> {
  const harness = await CommandHarness.open({ speed: 0, ...options })
  onTestFinished(() => harness.close())
  await harness.sim.cluster.clock.advance(60)
  return harness
}
