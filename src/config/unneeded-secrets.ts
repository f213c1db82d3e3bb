/**
 * Finds the secrets that a process is given although only other processes use them.
 *
 * The name of a variable decides nothing. What counts is where quorum.yaml refers to it: `${RACK_2}` as the password of
 * a host is a secret of the root worker alone.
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

/** The file into which each variable of quorum.yaml belongs. */
export type VariableFiles = ReadonlyMap<string, EnvFileName>

export interface UnneededSecret {
  name: string
  belongsIn: EnvFileName
}

/** @param data quorum.yaml with its references as they are written */
export function assignVariables(data: unknown): VariableFiles {
  const places = new Map<string, Path[]>()
  const visit = (value: unknown, path: Path): void => {
    if (typeof value === 'object' && value !== null) {
      for (const [key, item] of Object.entries(value)) visit(item, [...path, key])
    } else {
      for (const [, name = ''] of String(value).matchAll(/(?<!\$)\$\{(\w+)\}/g))
        places.set(name, [...(places.get(name) ?? []), path])
    }
  }

  visit(data, [])
  return new Map([...places].map(([name, paths]) => [name, chooseEnvFile(paths)]))
}

export function findUnneededSecrets(files: VariableFiles, env: Env, roles: readonly EnvRole[]): UnneededSecret[] {
  const ownFiles = new Set(roles.flatMap((role) => envFilesByRole[role]))
  const given = [...files].filter(([name, file]) => env[name] && !ownFiles.has(file))
  return given.map(([name, belongsIn]) => ({ name, belongsIn }))
}

/**
 * What the files would give a process at its next start. With quorum.env alone they say nothing, since one process may
 * do everything, or its service may withhold variables.
 */
export function findMisplacedSecrets(files: VariableFiles, env: Env, role: EnvRole): UnneededSecret[] {
  if (!hasProcessFiles(env)) return []

  const texts = envFilesByRole[role].map((name) => readEnvText(locateEnvFile(name, env)) ?? '')
  const assignments = texts.flatMap((text) => parseEnvText(text).assignments)
  return findUnneededSecrets(files, Object.fromEntries(assignments.map(({ name, value }) => [name, value])), [role])
}
