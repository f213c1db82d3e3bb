import type { Command } from 'commander'
import { runUntilSignal } from './run-until-signal.ts'

/** `quorum lab` starts `lab-bot` and `lab-worker`, and sends them their settings. */
export function configure(command: Command): void {
  command.action(async () => {
    const { runLabProcess } = await import('../lab/lab-process.ts')
    runUntilSignal(await runLabProcess(command.name() === 'lab-worker' ? 'worker' : 'bot'))
  })
}
