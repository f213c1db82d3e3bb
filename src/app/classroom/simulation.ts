/** Starts a student's simulated cluster and runs the steps that set up a lesson's starting state. */
import type { StartingState, StartingStep } from '../../features/course/classroom/starting-state.ts'
import { createSharedSimOptions } from '../../simulator/side-by-side.ts'
import { type RunningSim, startSim } from '../../simulator/sim.ts'
import { runStartingStep } from './run-step.ts'

/** Thrown when a setup step fails. Its message is that of `cause`, such as the error from the simulated Proxmox API. */
export class StepFailed extends Error {
  /** The index of the failed step in `steps`. */
  readonly stepIndex: number

  constructor(stepIndex: number, cause: unknown) {
    super(cause instanceof Error ? cause.message : String(cause), { cause })
    this.stepIndex = stepIndex
  }
}

/** Returns about how many simulated seconds a step takes. Only waits and calls that start a task take any. */
function estimateSeconds(step: StartingStep): number {
  if (step.kind === 'wait') return step.seconds
  if (step.kind !== 'call' || step.method !== 'POST' || !step.path.startsWith('/nodes/')) return 0

  const copiesData = /\/(?:vzdump|move_disk|download-url)$/.test(step.path)
  return copiesData ? 10 : 2
}

/**
 * Starts a simulated cluster on free ports and brings it into the given starting state. The steps advance the clock, so
 * it begins in the past. Otherwise an exam's faults would have happened after the student reads of them.
 * @throws StepFailed
 */
export async function startSimulation({ scenario, steps }: StartingState): Promise<RunningSim> {
  const secondsBehind = steps.reduce((sum, step) => sum + estimateSeconds(step), 0)
  // Give Quorum's token the privileges that `quorum setup --screens` grants.
  const sim = await startSim({
    ...(await createSharedSimOptions()),
    scenario,
    secondsBehind,
    grant: 'setup-with-screens',
  })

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
