import { dirname, resolve } from 'node:path'
import { parseEnv } from 'node:util'
import { ConfigFaults, outside } from './faults.ts'
import type { Env } from './references.ts'
import { describeFileProblem, readTextFile } from './text-file.ts'

const limitBytes = 64 * 1024

/**
 * The variables of the quorum.env in the folder of the configuration, except those that `env` has already.
 * @throws ConfigFaults for a file that would be misread
 */
export function readEnvFile(env: Env): Env {
  const path = resolve(dirname(env.QUORUM_CONFIG || 'quorum.yaml'), 'quorum.env')
  const read = readTextFile(path, limitBytes)
  if ('cause' in read) {
    // The file is optional, and under systemd only root may read it and passes its variables on.
    if (read.cause === 'unreadable') return {}
    const hint = "Write one NAME='value' on each line."
    throw new ConfigFaults([outside(path, describeFileProblem(read, limitBytes), hint)])
  }
  const isUnset = (name: string): boolean => env[name] === undefined
  const faults = namesOfCutValues(read.text)
    .filter(isUnset)
    .map((name) => outside(name, `has a # in ${path}, which would end its value`, `Use single quotes: ${name}='…'`))
  if (faults.length > 0) throw new ConfigFaults(faults)
  return Object.fromEntries(Object.entries(parseEnv(read.text)).filter(([name]) => isUnset(name)))
}

/** Node ends a value without quotes at any #, also in the middle of a password. */
const namesOfCutValues = (text: string): string[] =>
  [...text.matchAll(/^[ \t]*(?:export )?(\w+)[ \t]*=[ \t]*[^\s'"`#][^\s#]*#/gm)].map(([, name]) => name!)
