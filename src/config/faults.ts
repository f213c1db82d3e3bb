/**
 * Defines how configuration errors ("faults") are represented and printed. Each has a location, a description (`says`)
 * and a suggested fix (`hint`). The location is printed as `quorum.yaml:LINE:COLUMN`, so that editors can jump to it.
 */

/** What is wrong and how to fix it. Neither text ever contains the value of a secret. */
export interface FaultText {
  says: string
  hint: string
}

export interface Fault extends FaultText {
  /** The line number, counting from 1. It is 0 for an error outside the file, such as in an environment variable. */
  line: number
  column: number
  /** The invalid setting, such as `clusters[0].poll`, `probes["vm:100"].tcp` or the name of an environment variable. */
  path: string
}

/** The map keys and list indexes that lead to a value in quorum.yaml. */
export type Path = readonly (string | number)[]

/** An error whose path hasn't been resolved to a line number yet. */
export interface PathFault extends FaultText {
  path: Path
}

/** An error that holds all problems found in the configuration. Its message lists them in file order. */
export class ConfigFaults extends Error {
  override readonly name = 'ConfigFaults'
  readonly faults: readonly Fault[]

  /** @param file the file name to show before each line number */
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

/** Creates an error that has no position in quorum.yaml. `name` is an environment variable or a file path. */
export const createExternalFault = (name: string, says: string, hint: string): Fault => ({
  line: 0,
  column: 0,
  path: name,
  says,
  hint,
})

/** Formats a path for display. For example, `['probes', 'vm:100', 'tcp']` becomes `probes["vm:100"].tcp`. */
export const pathText = (path: Path): string =>
  path.reduce<string>((text, part) => {
    if (typeof part === 'number') return `${text}[${part}]`
    if (!/^[\w-]+$/.test(part)) return `${text}[${JSON.stringify(part)}]`
    return text === '' ? part : `${text}.${part}`
  }, '')
