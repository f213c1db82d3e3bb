/** The `quorum bot` command, which runs the bot process until it receives a signal to stop. */
import type { Command } from 'commander'
import { addRequireKeyOption, loadSettings } from './load-settings.ts'
import { runUntilSignal } from './run-until-signal.ts'

export function configure(command: Command): void {
  addRequireKeyOption(command).action(async () => {
    const settings = await loadSettings('bot', command)
    const { startBot } = await import('../bot/bot.ts')
    runUntilSignal(await startBot(settings))
  })
}
