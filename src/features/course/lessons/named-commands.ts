/**
 * Finds the Quorum commands that a lesson file tells students to type, so that we can report misspelled ones to the
 * teacher when the lesson is loaded.
 */
import type { Path } from '../../../config/faults.ts'
import { isMap } from '../../../config/shorthands.ts'

export interface NamedCommand {
  /** The command line without the `/pve` prefix. */
  line: string
  path: Path
}

const commandInText = /`\/pve\s+([^`]+)`/g

/**
 * Recursively collects the commands in parsed YAML. In ordinary text, a command is written as `/pve …` in backticks. In
 * a check's `solution`, each entry is a command in its entirety.
 */
export function listNamedCommands(data: unknown, path: Path = []): NamedCommand[] {
  if (Array.isArray(data)) return data.flatMap((item, index) => listNamedCommands(item, [...path, index]))
  if (isMap(data)) return Object.entries(data).flatMap(([key, value]) => listNamedCommands(value, [...path, key]))
  if (typeof data !== 'string') return []

  const isSolution = path.includes('checks') && path.includes('solution')
  const lines = isSolution
    ? [data.replace(/^\s*\/pve\s+/, '')]
    : [...data.matchAll(commandInText)].map(([, line]) => line!)
  return lines.map((line) => ({ line: line.replace(/\s+/g, ' ').trim(), path }))
}
