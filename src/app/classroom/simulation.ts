import type { StartingState } from '../../features/course/classroom/starting-state.ts'
import { createSharedSimOptions } from '../../simulator/side-by-side.ts'
import { type RunningSim, startSim } from '../../simulator/sim.ts'
import { runStartingStep } from './run-step.ts'

/** A step of a starting state could not be carried out. The message is that of `cause`, such as the refusal of Proxmox. */
export class StepFailed extends Error {
  /** The place of the step in `steps`, from 0. */
  readonly stepIndex: number

  constructor(stepIndex: number, cause: unknown) {
    super(cause instanceof Error ? cause.message : String(cause), { cause })
    this.stepIndex = stepIndex
  }
}

/** Starts a simulated cluster on free ports, in the state with which a lesson begins. @throws StepFailed */
export async function startSimulation({ scenario, steps }: StartingState): Promise<RunningSim> {
  const sim = await startSim({ ...(await createSharedSimOptions()), scenario, grant: 'setup-with-screens' })

  for (const [stepIndex, step] of steps.entries()) {
    try {
      await runStartingStep(sim.cluster, step)
    } catch (error) {
      await sim.close()
      throw new StepFailed(stepIndex, error)
    }
  }
  return sim
}
