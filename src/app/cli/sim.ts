/** The `quorum sim` command, which runs only the simulated Proxmox cluster, for use by other programs. */
import type { Command } from 'commander'
import type { SimOptions } from '../../simulator/sim.ts'
import { runUntilSignal } from './run-until-signal.ts'
import { addSimulatorOptions } from './simulator-options.ts'

/** Defines the command. On startup it prints one line of JSON with the cluster's addresses and credentials. */
export function configure(command: Command): void {
  addSimulatorOptions(command).action(async (options: SimOptions) => {
    const { startSim } = await import('../../simulator/sim.ts')
    // Grant administrator privileges, because other programs need different privileges than Quorum does.
    const sim = await startSim({ ...options, grant: 'administrator' })
    const { endpoints, token, root, fingerprints, control } = sim
    console.log(JSON.stringify({ endpoints, token, root, fingerprints, control }))
    runUntilSignal(sim)
  })
}
