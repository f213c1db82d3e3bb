/**
 * Fills in the references to environment variables and files with which quorum.yaml names its secrets.
 *
 * All processes share one file, but each needs only some of its secrets (secret-places.ts). A secret that this process
 * does not use is dropped before its reference is read. For example, a worker starts without `SLACK_BOT_TOKEN` although
 * the file refers to it, so that token need not exist on the worker's machine.
 */
import { statSync } from 'node:fs'
import { resolve } from 'node:path'
import { closestMatches } from '../core/closest-matches.ts'
import type { FaultText, Path, PathFault } from './faults.ts'
import { findSecretUse, type ProcessRole } from './secret-places.ts'
import { describeFileProblem, describeReadError, hasUndecodedBytes, readTextFile } from './text-file.ts'

export type Env = Readonly<Record<string, string | undefined>>

interface Options {
  env: Env
  /** Where relative paths in `${file:PATH}` begin. */
  folder: string
  role: ProcessRole
}

const maxFileBytes = 64 * 1024
const dropped = Symbol('dropped')

/**
 * Replaces `${NAME}` and `${file:PATH}` by their values, in which no further references are replaced. `$${` is a plain `${`.
 * Secrets that `role` does not use are left out without being read, and optional ones if they are not set.
 */
export function fillReferences(data: unknown, options: Options): { data: unknown; findings: PathFault[] } {
  const findings: PathFault[] = []
  const filled = fillValue(data, [], options, findings)
  return { data: filled === dropped ? undefined : filled, findings }
}

function fillValue(value: unknown, path: Path, options: Options, findings: PathFault[]): unknown {
  const use = findSecretUse(options.role, path)
  // The key of a power webhook stays without its value, so that the bot plans with the same device as the workers.
  if (use === 'never') return path[0] === 'power' ? undefined : dropped

  const findingsBelow: PathFault[] = []
  const filled = fillContents(value, path, options, findingsBelow)
  if (use === 'may' && findingsBelow.length > 0) return dropped

  // Docker Compose passes a variable that is not set as an empty one. The chat platform is off then.
  const isEmptyReference = filled === '' && value !== ''
  const isChatSecret = path[0] === 'chat' && use !== 'open'
  if (isEmptyReference && isChatSecret) return dropped

  findings.push(...findingsBelow)
  return filled
}

function fillContents(value: unknown, path: Path, options: Options, findings: PathFault[]): unknown {
  if (typeof value === 'string') return fillText(value, path, options, findings)
  if (Array.isArray(value)) {
    return value.map((item, i) => fillValue(item, [...path, i], options, findings)).filter((item) => item !== dropped)
  }
  if (typeof value !== 'object' || value === null) return value

  const entries = Object.entries(value).map(([key, item]) => [key, fillValue(item, [...path, key], options, findings)])
  return Object.fromEntries(entries.filter(([, item]) => item !== dropped))
}

function fillText(text: string, path: Path, options: Options, findings: PathFault[]): string {
  return text.replace(/\$\$\{|\$\{([^}]*)(\}?)/g, (match, reference: string | undefined, close: string | undefined) => {
    if (reference === undefined) return '${'

    const resolved = close === '' ? malformedReference : lookUp(reference, options)
    if (typeof resolved === 'string') return resolved

    findings.push({ path, ...resolved })
    return match
  })
}

const malformedReference: FaultText = {
  says: `has a \${ that is neither \${NAME} nor \${file:PATH}`,
  hint: `Write \${NAME} or \${file:PATH}; a plain \${ is written $\${.`,
}

function lookUp(reference: string, { env, folder }: Options): string | FaultText {
  if (reference.startsWith('file:')) return readReferencedFile(reference.slice('file:'.length), folder)
  if (!/^[A-Za-z_]\w*$/.test(reference)) return malformedReference
  return env[reference] ?? describeUnsetVariable(reference, env)
}

function describeUnsetVariable(name: string, env: Env): FaultText {
  const [similarName] = closestMatches(name, Object.keys(env), 1)
  const suggestion = similarName ? ` Did you mean ${similarName}?` : ''
  return {
    says: `takes \${${name}} from the environment, where it is not set`,
    hint: `Set ${name} for this process, or keep the value in a file and write \${file:PATH}.${suggestion}`,
  }
}

function readReferencedFile(name: string, folder: string): string | FaultText {
  const file = resolve(folder, name)
  const refuse = (reason: string): FaultText => ({
    says: `takes its value from the file ${file}, which ${reason}`,
    hint: `Check the path (a relative one starts at ${folder}) and that this user may read it: ls -l ${file}`,
  })
  if (name === '') return malformedReference

  try {
    const stats = statSync(file)
    if (!stats.isFile()) return refuse('is not a file')
    if (stats.size > maxFileBytes) return refuse('is larger than 64 KiB')

    const result = readTextFile(file, maxFileBytes)
    if ('cause' in result) return refuse(describeFileProblem(result, maxFileBytes))
    if (hasUndecodedBytes(result.text)) return refuse('is not saved as UTF-8')

    const text = result.text.replace(/\n+$/, '')
    return text === '' ? refuse('is empty') : text
  } catch (error) {
    return refuse(describeReadError(error))
  }
}

export { describeReadError }
