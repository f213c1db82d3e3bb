/** The `quorum lab` command, which runs a bot and a worker against a simulated Proxmox cluster. */
import type { Command } from 'commander'
import type { Language } from '../../core/language.ts'
import type { SimOptions } from '../../simulator/sim.ts'
import { runUntilSignal } from './run-until-signal.ts'
import { addSimulatorOptions } from './simulator-options.ts'
import { languageOption } from './terminal-language.ts'

export function configure(command: Command): void {
  addSimulatorOptions(command)
    .option('--watch', 'restart the bot and the worker after each build; npm run lab also builds at each change')
    .addOption(languageOption())
    .action(async ({ watch = false, language, ...simulator }: SimOptions & { watch?: boolean; language: Language }) => {
      const { runLab } = await import('../lab/lab.ts')
      runUntilSignal(await runLab({ simulator, isWatching: watch, language, print: (line) => console.log(line) }))
    })
}
