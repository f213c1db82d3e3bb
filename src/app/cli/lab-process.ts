/**
 * The hidden `quorum lab-bot` and `quorum lab-worker` commands. `quorum lab` starts these as child processes and sends
 * them their settings.
 */
import type { Command } from 'commander'
import { runUntilSignal } from './run-until-signal.ts'

export function configure(command: Command): void {
  command.action(async () => {
    const { runLabProcess } = await import('../lab/lab-process.ts')
    runUntilSignal(await runLabProcess(command.name() === 'lab-worker' ? 'worker' : 'bot'))
  })
}
