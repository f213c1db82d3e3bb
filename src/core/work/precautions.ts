/** Tells the commands that can destroy a guest's data from those that save it, so that a precaution can go first. */
import type { Command } from '../command.ts'

/** An entry of the catalogue. `file` is `vm snapshot` for `ct snapshot` too. */
interface CommandEntry {
  file: string
  command: Command
}

const precautionCommands = ['vm snapshot', 'vm clone', 'backup run']

/** These commands can destroy data, although their `risk` is lower because most of their plans are harmless. */
const otherDestroyingCommands = ['backup restore', 'storage delete']

/** Whether the command saves a guest's present state, which somebody may want to keep before a risky change. */
export const isPrecaution = (entry: CommandEntry | undefined): boolean =>
  entry !== undefined && precautionCommands.includes(entry.file)

/** Whether the command can destroy data. An unknown command may. */
export const mayDestroyData = (entry: CommandEntry | undefined): boolean =>
  entry === undefined || entry.command.risk === 'destroys' || otherDestroyingCommands.includes(entry.file)
