/**
 * Classifies commands as those that can destroy a guest's data and those that preserve it (precautions), so that a
 * precaution can be run first.
 */
import type { Command } from '../command.ts'

/**
 * An entry in the command catalogue. `file` is the same for all variants: it is `vm snapshot` for `ct snapshot` too.
 */
export interface CommandEntry {
  file: string
  command: Command
}

const precautionCommands = ['vm snapshot', 'vm clone', 'backup run']

/** Commands that can destroy data, but declare a lower `risk` because most of their plans are harmless. */
const otherDestroyingCommands = ['backup restore', 'storage delete']

/** Returns whether the command saves a guest's current state, as a user might do before a risky change. */
export const isPrecaution = (entry: CommandEntry | undefined): boolean =>
  entry !== undefined && precautionCommands.includes(entry.file)

/**
 * Returns whether a precaution that has succeeded makes up for one that was missed. A snapshot is lost together with
 * its guest's disks, so it doesn't replace a backup or a clone.
 */
export const canReplacePrecaution = (succeeded: CommandEntry, missed: CommandEntry): boolean =>
  succeeded.file !== 'vm snapshot' || missed.file === 'vm snapshot'

/** Returns whether the command can destroy data. We assume that an unknown command can. */
export const mayDestroyData = (entry: CommandEntry | undefined): boolean =>
  entry === undefined || entry.command.risk === 'destroys' || otherDestroyingCommands.includes(entry.file)

/**
 * Returns whether the command can lose the only copy of a guest's data if an earlier precaution fails. Deleting a
 * snapshot can, because the old one is all that is left if the new one wasn't taken.
 */
export const mayLoseLastCopy = (entry: CommandEntry): boolean =>
  mayDestroyData(entry) || entry.file === 'vm delsnapshot'
