import type { StartingState } from '../../features/course/classroom/starting-state.ts'
import { sideBySide } from '../../simulator/side-by-side.ts'
import { type RunningSim, startSim } from '../../simulator/sim.ts'
import { runStep } from './run-step.ts'

/** Starts a simulated cluster on free ports, in the state with which a lesson begins. */
export async function startSimulation({ scenario, steps }: StartingState): Promise<RunningSim> {
  const sim = await startSim({ ...(await sideBySide()), scenario })
  try {
    for (const step of steps) await runStep(sim.cluster, step)
    return sim
  } catch (error) {
    await sim.close()
    throw error
  }
}
