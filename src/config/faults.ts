/**
 * How errors in the configuration are represented and printed. Each says where it is, what is wrong (`says`) and what
 * to do (`hint`). The place is written as `quorum.yaml:LINE:COLUMN`, which editors can open.
 */

/** What is wrong, and the next step. Neither text ever contains the value of a secret. */
export interface FaultText {
  says: string
  hint: string
}

export interface Fault extends FaultText {
  /** Lines count from 1. A fault that is not in the file, such as that of an environment variable, has 0. */
  line: number
  column: number
  /** `clusters[0].poll`, `probes["vm:100"].tcp`, or the name of an environment variable. */
  path: string
}

/** Keys and list indexes. */
export type Path = readonly (string | number)[]

/** A fault whose line is not looked up yet. */
export interface PathFault extends FaultText {
  path: Path
}

/** All faults of the configuration. The message lists them for people. */
export class ConfigFaults extends Error {
  override readonly name = 'ConfigFaults'
  readonly faults: readonly Fault[]

  /** @param file its name as it is shown before each line number */
  constructor(faults: readonly Fault[], file = 'quorum.yaml') {
    const ordered = [...faults].sort((a, b) => a.line - b.line || a.column - b.column)
    const count = ordered.length === 1 ? 'a fault' : `${ordered.length} faults`
    super([`The configuration has ${count}:`, ...ordered.map((fault) => describeFault(fault, file))].join('\n\n'))
    this.faults = ordered
  }
}

function describeFault({ line, column, path, says, hint }: Fault, file: string): string {
  const where = line > 0 ? `${file}:${line}:${column}` : ''
  return `${[where, path, says].filter(Boolean).join(' ')}\n    ${hint}`
}

/** Makes a fault that is not in the file. Its `name` is that of an environment variable, or a path. */
export const createExternalFault = (name: string, says: string, hint: string): Fault => ({
  line: 0,
  column: 0,
  path: name,
  says,
  hint,
})

/** `['probes', 'vm:100', 'tcp']` → `probes["vm:100"].tcp`. */
export const pathText = (path: Path): string =>
  path.reduce<string>((text, part) => {
    if (typeof part === 'number') return `${text}[${part}]`
    if (!/^[\w-]+$/.test(part)) return `${text}[${JSON.stringify(part)}]`
    return text === '' ? part : `${text}.${part}`
  }, '')
