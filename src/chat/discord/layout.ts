/**
 * Maps Quorum's commands and their arguments to Discord's slash commands, within Discord's limits.
 *
 * A command's first word becomes the slash command and the rest become subcommands, so `vm disk add` is `/vm disk add`.
 * Discord allows 25 subcommands and 25 options. A subcommand that doesn't fit becomes a separate command, such as
 * `/vm-replicate`, and arguments that don't fit share one text option, `more`.
 *
 * Discord's command picker lists every subcommand, so an installation can choose to register only the everyday ones.
 */
import type { z } from 'zod'
import type { Config } from '../../config/assemble.ts'
import { describeArg } from '../../core/values/args.ts'
import { listOtherArgumentNames, type OtherName } from '../../core/values/other-names.ts'
import { takesAt } from '../../syntax/at-argument.ts'
import type { Catalogue, Entry } from '../../syntax/catalogue.ts'

/** Discord's limit for the subcommands of a command, and for the options of a subcommand. */
const maxOptions = 25

/** The subcommands that always stay under `/vm`. They fill it, so others are separate, like `/vm-replicate`. */
const establishedWords: ReadonlySet<string> = new Set(
  `cdrom clone create delete delsnapshot device disk keep list migrate nic reboot reset resume rollback set show shutdown
  snapshot snapshots start stop suspend template unlock`.split(/\s+/),
)

/** The commands that we register if `chat.discord.commands` is `daily`. */
const dailyCommands = [
  ...['status', 'health', 'why', 'top', 'help', 'whoami', 'snooze'],
  ...['list', 'show', 'start', 'shutdown', 'stop', 'reboot'].flatMap((word) => [`vm ${word}`, `ct ${word}`]),
  ...[
    'vm create',
    'vm migrate',
    'vm screen',
    'vm snapshot',
    'node list',
    'node status',
    'storage list',
    'backup list',
    'backup run',
  ],
  ...['incident list', 'incident show', 'incident ack', 'oncall who', 'job list', 'team add'],
]

/** The commands and groups to register. `undefined` means all. */
export type ShortPicker = readonly string[] | undefined

/** Returns the configured subset of commands. In a classroom, `learn` and `class` are everyday commands too. */
export function getShortPicker({ chat, classroom }: Pick<Config, 'chat' | 'classroom'>): ShortPicker {
  if (chat.discord?.commands !== 'daily') return undefined
  return classroom ? [...dailyCommands, 'learn', 'class'] : dailyCommands
}

/** A slash command and the catalogue entries below it. */
export interface SlashCommand {
  name: string
  /** The prefix of the entries' paths that `name` stands for, such as `vm replicate` for `vm-replicate`. */
  word: string
  entries: Entry[]
}

export const wordAt = ({ path }: Entry, index: number): string => path.split(' ')[index] ?? ''

export function groupByWord(entries: readonly Entry[], index: number): [word: string, entries: Entry[]][] {
  const words = new Set(entries.map((entry) => wordAt(entry, index)))
  return [...words].map((word) => [word, entries.filter((entry) => wordAt(entry, index) === word)])
}

const beginsWith = (path: string, words: string): boolean => `${path} `.startsWith(`${words} `)

/** Groups the catalogue into slash commands. */
export function slashCommands(catalogue: Catalogue, shortPicker: ShortPicker): SlashCommand[] {
  const offered = catalogue.entries.filter(({ path }) => shortPicker?.some((start) => beginsWith(path, start)) ?? true)
  return groupByWord(offered, 0).flatMap(([word, entries]) => splitGroup(word, entries))
}

/**
 * Builds the slash command for a group, plus one for each subcommand that doesn't fit. Those are named after both
 * words, like `vm-replicate`, so that Discord suggests them when the user types either word.
 */
function splitGroup(word: string, entries: Entry[]): SlashCommand[] {
  const subcommands = groupByWord(entries, 1).sort(
    ([a], [b]) => Number(establishedWords.has(b)) - Number(establishedWords.has(a)),
  )

  const overflow = subcommands.slice(maxOptions).map(([child, childEntries]): SlashCommand => {
    return { name: `${word}-${child}`, word: `${word} ${child}`, entries: childEntries }
  })

  const inGroup = entries.filter((entry) => !overflow.some((command) => command.entries.includes(entry)))
  return [{ name: word, word, entries: inGroup }, ...overflow]
}

/**
 * Splits a command's arguments into those that get their own option (required ones first) and those that don't fit and
 * share the option `more`. We always reserve two slots for `cluster` and `explain`, so that adding a second cluster
 * doesn't move any arguments.
 */
export function splitArguments({ command }: Entry): { own: string[]; shared: string[] } {
  const isRequired = (name: string): boolean => describeArg(command.args.shape[name] as z.ZodType).required
  const names = Object.keys(command.args.shape).sort((a, b) => Number(isRequired(b)) - Number(isRequired(a)))

  const room = maxOptions - 2
  if (names.length <= room) return { own: names, shared: [] }
  return { own: names.slice(0, room - 1), shared: names.slice(room - 1) }
}

/**
 * The options that releases have registered under another of an argument's names. The parser reads all such names, but
 * Discord only accepts registered options, and lists each of them.
 */
const establishedOptions: Readonly<Record<string, readonly string[]>> = {
  'ha add': ['prefer'],
  'ha set': ['prefer'],
  'ha prefer': ['order', 'strict'],
  'ha group create': ['nofailback'],
  'ha group set': ['nofailback'],
}

export const listOtherOptions = ({ path, command }: Entry): OtherName[] =>
  listOtherArgumentNames(command.args).filter(({ name }) => establishedOptions[path]?.includes(name))

/**
 * Returns whether the command gets the scheduling option `at`. It never displaces another option, so if there is no
 * room, users have to type the command into `/pve` to schedule it.
 */
export const hasAtOption = ({ command }: Entry): boolean =>
  takesAt(command) && Object.keys(command.args.shape).length < maxOptions - 2
