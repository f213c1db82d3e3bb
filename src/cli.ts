#!/usr/bin/env node
/** The entry point of the `quorum` executable. Its subcommands are defined in `app/cli/program.ts`. */
import { existsSync } from 'node:fs'

/**
 * Errors that the user can fix, for which we print only the message and no stack trace. They are compared by name, so
 * that their modules are only loaded when needed.
 */
const expectedErrors = ['CliError', 'ConfigFaults', 'NoPrivateRedis', 'StoreRefused']

async function main(): Promise<void> {
  // Prefer the bundled copy of this file, which starts much faster. It is never stale, because a build deletes it when
  // a source file has changed.
  const bundled = new URL('../bundle/src/cli.js', import.meta.url)
  if (existsSync(bundled)) return import(bundled.href)

  // Treat `quorum help worker` as `quorum worker --help`.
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
