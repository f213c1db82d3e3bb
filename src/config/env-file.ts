/**
 * Reads quorum.env, the optional file of environment variables next to quorum.yaml. A variable that is already set
 * wins. Node's parser would silently read `PASSWORD=ab#cd` as `ab`, so such a line is refused instead.
 */
import { dirname, resolve } from 'node:path'
import { parseEnv } from 'node:util'
import { ConfigFaults, createExternalFault } from './faults.ts'
import type { Env } from './references.ts'
import { describeFileProblem, readTextFile } from './text-file.ts'

const limitBytes = 64 * 1024

/**
 * The variables of the quorum.env in the folder of the configuration, except those that `env` has already.
 * @throws ConfigFaults for a file that would be misread
 */
export function readEnvFile(env: Env): Env {
  const path = resolve(dirname(env.QUORUM_CONFIG || 'quorum.yaml'), 'quorum.env')
  const result = readTextFile(path, limitBytes)
  if ('cause' in result) {
    // The file is optional, and under systemd only root may read it and passes its variables on.
    if (result.cause === 'unreadable') return {}
    const hint = "Write one NAME='value' on each line."
    throw new ConfigFaults([createExternalFault(path, describeFileProblem(result, limitBytes), hint)])
  }
  const isUnset = (name: string): boolean => env[name] === undefined
  const faults = findTruncatedVariables(result.text)
    .filter(isUnset)
    .map((name) =>
      createExternalFault(name, `has a # in ${path}, which would end its value`, `Use single quotes: ${name}='…'`),
    )
  if (faults.length > 0) throw new ConfigFaults(faults)
  return Object.fromEntries(Object.entries(parseEnv(result.text)).filter(([name]) => isUnset(name)))
}

/** Node ends a value without quotes at any #, also in the middle of a password. */
const findTruncatedVariables = (text: string): string[] =>
  [...text.matchAll(/^[ \t]*(?:export )?(\w+)[ \t]*=[ \t]*[^\s'"`#][^\s#]*#/gm)].map(([, name]) => name!)
