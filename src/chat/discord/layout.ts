import type { z } from 'zod'
import { describeArg } from '../../core/args.ts'
import type { Catalogue, Entry } from '../../core/catalogue.ts'
import { partName } from './line.ts'

/** Discord's limit for the subcommands of a command, and for the options of a subcommand. */
const mostOptions = 25

/** These subcommands of `/vm` and `/ct` keep their place when a new one makes the group continue as `/vm-2`. */
const establishedWords: ReadonlySet<string> = new Set(
  `cdrom clone create delete delsnapshot device disk keep list migrate nic reboot reset resume rollback set show shutdown
  snapshot snapshots start stop suspend template unlock`.split(/\s+/),
)

/** Discord has no aliases, so a renamed group is registered under its former name too. */
const formerNames: ReadonlyMap<string, string> = new Map([['node', 'host']])

/** A slash command, with the commands of the catalogue that are below it. */
export interface SlashCommand {
  name: string
  /** The first word of their paths. */
  word: string
  entries: Entry[]
}

export const wordAt = ({ path }: Entry, index: number): string => path.split(' ')[index] ?? ''

export function groupByWord(entries: readonly Entry[], index: number): [word: string, entries: Entry[]][] {
  const words = new Set(entries.map((entry) => wordAt(entry, index)))
  return [...words].map((word) => [word, entries.filter((entry) => wordAt(entry, index) === word)])
}

/** Distributes the catalogue over slash commands. Current names come before former ones. */
export function slashCommands(catalogue: Catalogue): SlashCommand[] {
  const current = groupByWord(catalogue.entries, 0).flatMap(([word, entries]) => splitGroup(word, entries))
  const former = current.flatMap((command) => {
    const name = formerNames.get(command.name)
    return name === undefined ? [] : [{ ...command, name }]
  })
  return [...current, ...former]
}

function splitGroup(word: string, entries: Entry[]): SlashCommand[] {
  const subcommands = groupByWord(entries, 1)
    .map(([name]) => name)
    .sort((a, b) => Number(establishedWords.has(b)) - Number(establishedWords.has(a)))
  return Array.from({ length: Math.ceil(subcommands.length / mostOptions) }, (_, part) => {
    const names = subcommands.slice(part * mostOptions, (part + 1) * mostOptions)
    return { name: partName(word, part), word, entries: entries.filter((entry) => names.includes(wordAt(entry, 1))) }
  })
}

/**
 * The arguments that are options of their own, required ones first, and those that share the option `more` for lack of room.
 * Two places are kept for `cluster` and `explain`, so that a second cluster moves nothing.
 */
export function splitArguments({ command }: Entry): { own: string[]; shared: string[] } {
  const isRequired = (name: string): boolean => describeArg(command.args.shape[name] as z.ZodType).required
  const names = Object.keys(command.args.shape).sort((a, b) => Number(isRequired(b)) - Number(isRequired(a)))
  const room = mostOptions - 2
  if (names.length <= room) return { own: names, shared: [] }
  return { own: names.slice(0, room - 1), shared: names.slice(room - 1) }
}
