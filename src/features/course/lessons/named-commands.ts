/** Finds the commands for Quorum that a lesson file tells students to type, so that a mistyped one can be reported. */
import type { Path } from '../../../config/faults.ts'
import { isMap } from '../../../config/shorthands.ts'

export interface NamedCommand {
  /** Without `/pve`. */
  line: string
  path: Path
}

const commandInText = /`\/pve\s+([^`]+)`/g

/** In a text, a command is `/pve …` between backticks. Each entry of a `solution` is one as a whole. */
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
