/**
 * Finds secrets that are passed to a process although only other processes use them, such as root's password in the
 * bot's environment.
 *
 * We classify a variable by where quorum.yaml refers to it, not by its name. For example, if `${RACK_2}` is a host's
 * password, only the root worker needs it.
 */
import {
  chooseEnvFile,
  type EnvFileName,
  type EnvRole,
  envFilesByRole,
  hasProcessFiles,
  locateEnvFile,
  readEnvText,
} from './env-file.ts'
import { parseEnvText } from './env-syntax.ts'
import type { Path } from './faults.ts'
import type { Env } from './references.ts'

/** The env file that each variable belongs in, such as `RACK_2` → `root.env`. */
export type VariableFiles = ReadonlyMap<string, EnvFileName>

export interface UnneededSecret {
  name: string
  belongsIn: EnvFileName
}

/**
 * Finds every `${NAME}` reference in quorum.yaml and decides which env file that variable belongs in.
 * @param data the file's contents before references are resolved
 */
export function assignVariables(data: unknown): VariableFiles {
  const pathsByVariable = new Map<string, Path[]>()
  const visit = (value: unknown, path: Path): void => {
    if (typeof value === 'object' && value !== null) {
      for (const [key, item] of Object.entries(value)) visit(item, [...path, key])
    } else {
      // Match `${NAME}`, but not the escaped form `$${NAME}`.
      for (const [, name = ''] of String(value).matchAll(/(?<!\$)\$\{(\w+)\}/g))
        pathsByVariable.set(name, [...(pathsByVariable.get(name) ?? []), path])
    }
  }

  visit(data, [])
  return new Map([...pathsByVariable].map(([name, paths]) => [name, chooseEnvFile(paths)]))
}

/** Returns the variables that are set in `env` but belong in a file that none of `roles` reads. */
export function findUnneededSecrets(files: VariableFiles, env: Env, roles: readonly EnvRole[]): UnneededSecret[] {
  const filesForRoles = new Set(roles.flatMap((role) => envFilesByRole[role]))
  const unneeded = [...files].filter(([name, file]) => env[name] && !filesForRoles.has(file))
  return unneeded.map(([name, belongsIn]) => ({ name, belongsIn }))
}

/**
 * Returns the unneeded secrets that a process would load from its env files at its next start.
 *
 * If the installation only has quorum.env, the result is empty because we can't tell: a single process may be doing
 * everything, or its service manager may withhold some variables.
 */
export function findMisplacedSecrets(files: VariableFiles, env: Env, role: EnvRole): UnneededSecret[] {
  if (!hasProcessFiles(env)) return []

  const texts = envFilesByRole[role].map((name) => readEnvText(locateEnvFile(name, env)) ?? '')
  const assignments = texts.flatMap((text) => parseEnvText(text).assignments)
  return findUnneededSecrets(files, Object.fromEntries(assignments.map(({ name, value }) => [name, value])), [role])
}
