/**
 * The `quorum check ADDRESS` command, which inspects a cluster once, before Quorum is installed. It needs no Redis,
 * chat or configuration file, and only sends the login and read requests.
 *
 * The report goes to stdout, while prompts, progress and errors go to stderr. With `--json`, a failure is also printed
 * to stdout.
 */
import type { Command } from 'commander'
import { exitCodes } from '../check/result.ts'
import { type CheckFlags, runCheck } from '../check/run-check.ts'
import { addAccessOptions } from './access-options.ts'
import { limitGarbage } from './limit-garbage.ts'

const help = `
Exit codes: ${exitCodes.sound} sound, ${exitCodes.findings} findings, ${exitCodes.failed} could not check,
${exitCodes.incomplete} no findings in what could be read, but a read has failed.`

export function configure(command: Command): void {
  command.option('--json', 'print the result as JSON, with every finding')
  addAccessOptions(command, 'who logs in')
    .addHelpText('after', help)
    // Commander exits with 1 for a mistyped option, but for this command 1 means "there are findings".
    .exitOverride(({ exitCode }) => process.exit(exitCode === 0 ? 0 : exitCodes.failed))
    .action(async (address: string | undefined, flags: CheckFlags) => {
      limitGarbage()
      process.exitCode = await runCheck(address ?? findAddressAfterFingerprint(flags), flags)
    })
}

/**
 * Recovers the address from `--fingerprint AB:CD… ADDRESS`, where the variadic option swallows it as a second value.
 */
const findAddressAfterFingerprint = ({ fingerprint = [] }: CheckFlags): string | undefined =>
  fingerprint.slice(1).at(-1)
