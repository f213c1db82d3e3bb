/**
 * Distributes Quorum's commands and their arguments over Discord's slash commands, within Discord's limits.
 *
 * The first word of a command is the slash command and the rest are subcommands, so `vm disk add` is `/vm disk add`.
 * Discord allows 25 subcommands and 25 options. A subcommand that does not fit becomes a command of its own, such as
 * `/vm-replicate`, and arguments that do not fit share one text option, `more`.
 *
 * Discord lists every subcommand in its menu, the picker, so an installation can register the daily ones only.
 */
import type { z } from 'zod'
import type { Config } from '../../config/assemble.ts'
import { describeArg } from '../../core/values/args.ts'
import { takesAt } from '../../syntax/at-argument.ts'
import type { Catalogue, Entry } from '../../syntax/catalogue.ts'

/** Discord's limit for the subcommands of a command, and for the options of a subcommand. */
const maxOptions = 25

/** These subcommands of `/vm` keep their place. They fill it, so any other one is a command of its own: `/vm-replicate`. */
const establishedWords: ReadonlySet<string> = new Set(
  `cdrom clone create delete delsnapshot device disk keep list migrate nic reboot reset resume rollback set show shutdown
  snapshot snapshots start stop suspend template unlock`.split(/\s+/),
)

/** Discord has no aliases, so what a release has registered under another name is registered there too. */
const formerCommands = [
  { name: 'host', word: 'node', holds: 'node' },
  { name: 'vm-2', word: 'vm', holds: 'vm replicate' },
]

/** The commands that `chat.discord.commands: daily` registers. */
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

/** The commands and whole groups that are slash commands, without former names. Undefined: all, with former names. */
export type ShortPicker = readonly string[] | undefined

/** Students and teachers use the course's commands daily. */
export function getShortPicker({ chat, classroom }: Pick<Config, 'chat' | 'classroom'>): ShortPicker {
  if (chat.discord?.commands !== 'daily') return undefined
  return classroom ? [...dailyCommands, 'learn', 'class'] : dailyCommands
}

/** A slash command, with the commands of the catalogue that are below it. */
export interface SlashCommand {
  name: string
  /** The beginning of their paths that the name stands for. */
  word: string
  entries: Entry[]
  /** It only keeps a former name working. */
  isFormer?: boolean
}

export const wordAt = ({ path }: Entry, index: number): string => path.split(' ')[index] ?? ''

export function groupByWord(entries: readonly Entry[], index: number): [word: string, entries: Entry[]][] {
  const words = new Set(entries.map((entry) => wordAt(entry, index)))
  return [...words].map((word) => [word, entries.filter((entry) => wordAt(entry, index) === word)])
}

const beginsWith = (path: string, words: string): boolean => `${path} `.startsWith(`${words} `)

/** Distributes the catalogue over slash commands. Current names come before former ones. */
export function slashCommands(catalogue: Catalogue, shortPicker: ShortPicker): SlashCommand[] {
  const offered = catalogue.entries.filter(({ path }) => shortPicker?.some((start) => beginsWith(path, start)) ?? true)
  const current = groupByWord(offered, 0).flatMap(([word, entries]) => splitGroup(word, entries))
  if (shortPicker) return current

  const former = formerCommands.map(({ name, word, holds }): SlashCommand => {
    const entries = catalogue.entries.filter(({ path }) => beginsWith(path, holds))
    return { name, word, entries, isFormer: true }
  })
  return [...current, ...former.filter(({ entries }) => entries.length > 0)]
}

/** A subcommand for which its group has no room is named after both, so that Discord lists it when either word is typed. */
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

/** What people type for a command of the catalogue, such as `/vm disk add` or `/vm-replicate`. */
export function slashNameOf(entry: Entry, commands: readonly SlashCommand[]): string {
  const { name, word } = commands.find(({ entries }) => entries.includes(entry))!
  return `/${name}${entry.path.slice(word.length)}`
}

/**
 * The arguments that are options of their own, required ones first, and those that share the option `more` for lack of room.
 * Two places are kept for `cluster` and `explain`, so that a second cluster moves nothing.
 */
export function splitArguments({ command }: Entry): { own: string[]; shared: string[] } {
  const isRequired = (name: string): boolean => describeArg(command.args.shape[name] as z.ZodType).required
  const names = Object.keys(command.args.shape).sort((a, b) => Number(isRequired(b)) - Number(isRequired(a)))

  const room = maxOptions - 2
  if (names.length <= room) return { own: names, shared: [] }
  return { own: names.slice(0, room - 1), shared: names.slice(room - 1) }
}

/** Whether `at` is an option of this command. It never takes the place of another: without room, the line goes into `/pve`. */
export const hasAtOption = ({ command }: Entry): boolean =>
  takesAt(command) && Object.keys(command.args.shape).length < maxOptions - 2
