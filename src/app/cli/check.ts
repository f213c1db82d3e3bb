/**
 * `quorum check ADDRESS` looks at a cluster once, before anything is installed. It needs no Redis, chat or file, and sends
 * nothing but reads and the login. The report goes to standard output; questions, progress and errors go to standard error.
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
    .option('--node <address>', 'another way to give the address')
    .addHelpText('after', help)
    // Commander ends with 1 after a mistyped option, which here means findings.
    .exitOverride(({ exitCode }) => process.exit(exitCode === 0 ? 0 : exitCodes.failed))
    .action(async (address: string | undefined, flags: CheckFlags & { node?: string }) => {
      limitGarbage()
      process.exitCode = await runCheck(address ?? flags.node ?? findAddressAfterFingerprint(flags), flags)
    })
}

/** `--fingerprint` takes several values, so it also takes an address that is typed after it. */
const findAddressAfterFingerprint = ({ fingerprint = [] }: CheckFlags): string | undefined =>
  fingerprint.slice(1).at(-1)
