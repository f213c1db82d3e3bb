/**
 * Rewrites the commands that Quorum's messages suggest into the form that Discord accepts.
 *
 * Messages are written once for all platforms, with commands as plain text. In Discord, the same command is a slash
 * command with English names and named options, so pasting `vm start web1` wouldn't work. We find candidates with
 * regular expressions and run them through the real parser. Anything that doesn't parse as a command is left unchanged.
 */
import { UserError } from '../../core/errors.ts'
import type { Message } from '../../core/message.ts'
import { describeArg, findArg } from '../../core/values/args.ts'
import { tryReadLine } from '../../orders/read-order.ts'
import type { Catalogue, Entry } from '../../syntax/catalogue.ts'
import { assignArguments, type GivenArguments } from '../../syntax/parse.ts'
import { isShellField } from '../cards.ts'
import { hasAtOption, type ShortPicker, type SlashCommand, slashCommands, splitArguments } from './layout.ts'
import { completedLine, freeText } from './line.ts'

/** Matches a suggested command from a colon to the end of the clause, as in `To power it on: node wake pve2.` */
const commandAfterColonPattern = /(?<=: )[a-z]+ [a-z][^`\n()]{0,200}?(?=[.,;](?:\s|$)|\)|$)/gm
/** Words that distinguish a status report, such as `cluster join failed`, from a command. */
const reportWordPattern = / (?:failed|aborted|timed|is|was|has)\b/

/** Rewrites suggested commands as slash commands: `vm iniciar web1` becomes `/vm start guest:web1`. */
export class SlashSyntax {
  readonly #catalogue: Catalogue
  readonly #commands: SlashCommand[]

  constructor(catalogue: Catalogue, shortPicker?: ShortPicker) {
    this.#catalogue = catalogue
    this.#commands = slashCommands(catalogue, shortPicker)
  }

  rewrite(message: Message): Message {
    const { text, fields, table, error, request } = message
    const rewritten = { ...message }

    if (text) rewritten.text = this.#rewriteText(text)
    if (fields) {
      rewritten.fields = fields.map((field) =>
        isShellField(field) ? field : { ...field, value: this.#rewriteText(field.value) },
      )
    }
    if (table) {
      rewritten.table = { ...table, rows: table.rows.map((row) => row.map((cell) => this.#rewriteProse(cell))) }
    }
    if (error) rewritten.error = { ...error, hint: this.#rewriteText(this.#rewriteLine(error.hint)) }
    if (request) rewritten.request = { ...request, line: this.#rewriteLine(request.line) }
    return rewritten
  }

  /** Rewrites the commands in a text: those after a colon, in backticks, or on a line that starts with `/pve`. */
  #rewriteText(text: string): string {
    return this.#rewriteProse(text)
      .replaceAll('`--explain`', '`explain:True`')
      .replace(/^\/pve .*/gm, (line) => this.#rewriteLine(line))
      .replace(/`([^`\n]+)`/g, (_, line: string) => `\`${this.#rewriteLine(line)}\``)
  }

  #rewriteProse(text: string): string {
    return text.replace(commandAfterColonPattern, (clause) => {
      const beginsWithGroup = this.#catalogue.groups.has(clause.split(' ')[0]!)
      return beginsWithGroup && !reportWordPattern.test(clause) ? this.#rewriteLine(clause) : clause
    })
  }

  /** Rewrites one command line. Returns it unchanged if it isn't a command. */
  #rewriteLine(line: string): string {
    const parsedLine = /^[/a-z][^`]*$/.test(line) ? tryReadLine(line, this.#catalogue) : undefined
    if (!parsedLine) return line

    // A bare group name parses as a request for help, but in a text it's just a word.
    const isGroupName = this.#catalogue.groupNamed(line) && parsedLine.entry.path === 'help'
    if (isGroupName) return line

    // `rest` has the words after the command's name. A command that isn't registered is written as `/pve line:…`.
    const { entry, rest } = parsedLine
    const registered = this.#commands.find(({ entries }) => entries.includes(entry))
    const slashCommand = registered && `/${registered.name}${entry.path.slice(registered.word.length)}`

    // The bracketed placeholders in a usage line aren't values, so don't convert them to options.
    const isUsage = rest.some(({ text }) => text.startsWith('['))
    if (isUsage) return slashCommand ? [slashCommand, ...rest.map(({ text }) => text)].join(' ') : asFreeText(line)

    try {
      const assigned = assignArguments(rest, entry.command)
      const lacksOption = assigned.at !== undefined && !hasAtOption(entry)
      if (!slashCommand || lacksOption) return asFreeText(line)

      return [slashCommand, ...writeOptions(entry, assigned)].join(' ')
    } catch (error) {
      if (error instanceof UserError) return line
      throw error
    }
  }
}

const asFreeText = (line: string): string =>
  `/${freeText.command} ${freeText.option}:${line.replace(/^\/(?:pve )?/, '')}`

/**
 * Formats the arguments as `name:value` options. Omits quotes, which Discord would treat as part of the value, except
 * inside `more`.
 */
function writeOptions(entry: Entry, { values, cluster, explain, at }: GivenArguments): string[] {
  const { shared } = splitArguments(entry)
  const entries = Object.entries(values)
  const options = entries
    .filter(([name]) => !shared.includes(name))
    .map(([name, value]) => `${name}:${writeOptionValue(entry, name, value)}`)

  // Arguments that have no option of their own go into the option `more`.
  const more = completedLine('', Object.fromEntries(entries.filter(([name]) => shared.includes(name)))).trim()
  if (more) options.push(`more:${more}`)

  if (cluster) options.push(`cluster:${cluster}`)
  if (explain) options.push('explain:True')
  if (at) options.push(`at:${at}`)
  return options
}

function writeOptionValue({ command }: Entry, name: string, typed: string): string {
  const schema = findArg(command.args, name)
  if (!schema || describeArg(schema).kind !== 'boolean') return typed
  return schema.safeParse(typed).data ? 'True' : 'False'
}
