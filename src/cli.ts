#!/usr/bin/env node
/** The executable `quorum`. Its subcommands are listed in app/cli/program.ts. */
import { existsSync } from 'node:fs'

// The bundle starts in half the time. A build deletes it when a source has changed, so it is never out of date.
const bundle = new URL('../bundle/src/app/cli/program.js', import.meta.url)
const { createProgram }: typeof import('./app/cli/program.ts') = existsSync(bundle)
  ? await import(bundle.href)
  : await import('./app/cli/program.ts')

/**
 * Errors that the person at the terminal can fix. Compared by name, so that their files are loaded only when needed.
 */
const expectedErrors = ['CliError', 'ConfigFaults', 'NoPrivateRedis', 'StoreRefused']

// `quorum help worker` is another way to write `quorum worker --help`.
const typedArgs = process.argv.slice(2)
const args = typedArgs[0] === 'help' ? [...typedArgs.slice(1), '--help'] : typedArgs

createProgram()
  .parseAsync(args, { from: 'user' })
  .catch((error: unknown) => {
    const isExpected = error instanceof Error && expectedErrors.includes(error.name)
    console.error(isExpected ? error.message : error)
    process.exit(1)
  })
