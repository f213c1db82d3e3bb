import type { Command } from 'commander'
import type { SimOptions } from '../../simulator/sim.ts'
import { runUntilSignal } from './run-until-signal.ts'
import { addSimulatorOptions } from './simulator-options.ts'

/** Prints one line of JSON, by which other programs find the simulated cluster. */
export function configure(command: Command): void {
  addSimulatorOptions(command).action(async (options: SimOptions) => {
    const { startSim } = await import('../../simulator/sim.ts')
    // Other programs need other privileges than Quorum does.
    const sim = await startSim({ ...options, grant: 'administrator' })
    const { endpoints, token, root, fingerprints, control } = sim
    console.log(JSON.stringify({ endpoints, token, root, fingerprints, control }))
    runUntilSignal(sim)
  })
}
