/**
 * Makes a child process append the harm that its simulators record to a file, which the test's process reads. The
 * file's path is in the query of this module's URL: see fixtures/child-env.ts.
 */
import { subscribe } from 'node:diagnostics_channel'
import { appendFileSync } from 'node:fs'
import { harmChannel } from '../harm.ts'

const file = new URL(import.meta.url).searchParams.get('file')!

subscribe(harmChannel, (harm) => appendFileSync(file, `${JSON.stringify(harm)}\n`))
