import type { SimOptions } from '../../src/simulator/sim.ts'
import { Stage } from './stage.ts'

/** The scenario `odd` once HA has picked up its guests. Its clock moves only when a test advances it. */
export async function openOddStage(options: SimOptions = {}): Promise<Stage> {
  const stage = await Stage.open({ scenario: 'odd', speed: 0, ...options })
  await stage.sim.cluster.clock.advance(60)
  return stage
}
