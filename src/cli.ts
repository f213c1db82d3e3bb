#!/usr/bin/env node
/** The executable `quorum`. Its subcommands are listed in app/cli/program.ts. */
import { existsSync } from 'node:fs'

/**
 * Errors that the person at the terminal can fix. Compared by name, so that their files are loaded only when needed.
 */
const expectedErrors = ['CliError', 'ConfigFaults', 'NoPrivateRedis', 'StoreRefused']

async function main(): Promise<void> {
  // The bundle's copy of this file starts much faster. A build deletes it when a source has changed, so it is never stale.
  const bundled = new URL('../bundle/src/cli.js', import.meta.url)
  if (existsSync(bundled)) return import(bundled.href)

  // `quorum help worker` is another way to write `quorum worker --help`.
  const typedArgs = process.argv.slice(2)
  const args = typedArgs[0] === 'help' ? [...typedArgs.slice(1), '--help'] : typedArgs

  const { createProgram } = await import('./app/cli/program.ts')
  await createProgram().parseAsync(args, { from: 'user' })
}

main().catch((error: unknown) => {
  const isExpected = error instanceof Error && expectedErrors.includes(error.name)
  console.error(isExpected ? error.message : error)
  process.exit(1)
})
