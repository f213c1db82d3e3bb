/**
 * Turns a command line into a readable button label: `vm shutdown web1 force:true` becomes "Shut down web1, force".
 *
 * Many buttons are created from just a command line, such as those suggested by an error's hint. They are stored with
 * that line as their label, and get a readable label on the way to the chat. The label mentions every argument, so that
 * a button never hides anything that it does.
 */
import { UserError } from '../../core/errors.ts'
import type { Language } from '../../core/language.ts'
import type { Action, Message } from '../../core/message.ts'
import { describeArg, findArg } from '../../core/values/args.ts'
import type { Catalogue, Entry, Found } from '../catalogue.ts'
import { readArguments, tokenize } from '../parse.ts'
import { spellKey, spellValue } from '../spanish-arguments.ts'
import { titleAct } from './act-titles.ts'
import { labelField } from './field-labels.ts'
import { labelOption } from './option-labels.ts'

/** Returns the message with a readable label on every button whose label is just its command line. */
export function withWordedButtons(message: Message, language: Language, catalogue: Catalogue): Message {
  const relabel = (action: Action): Action =>
    action.label === action.line ? { ...action, label: labelLine(action.line, language, catalogue) } : action

  return message.actions ? { ...message, actions: message.actions.map(relabel) } : message
}

/** Returns the button label for a command line. Text that isn't a command is returned unchanged. */
export function labelLine(line: string, language: Language, catalogue: Catalogue): string {
  try {
    const found = catalogue.findExact(tokenize(line))
    return found ? labelCommand(found, language, catalogue) : line
  } catch (error) {
    if (error instanceof UserError) return line
    throw error
  }
}

function labelCommand({ entry, rest }: Found, language: Language, catalogue: Catalogue): string {
  const { values, at, cluster, explain } = readArguments(rest, entry.command).given
  // Label `help vm start` as "Help: Start a guest".
  const helpTopic = catalogue.get(values.command ?? '')
  if (helpTopic) return titleAct(entry, language, titleAct(helpTopic, language))

  const [first = ''] = entry.command.positionals ?? []
  // The first positional argument goes into the title, as in "Shut down web1". The others follow it.
  const { [first]: subject, ...others } = values
  const parts = [
    titleAct(entry, language, subject && formatValue(entry, first, subject, language)),
    ...Object.entries(others).map(([name, value]) => toLowerInitial(formatArgument(entry, name, value, language))),
  ]
  if (at !== undefined) parts.push(at)
  if (cluster !== undefined) parts.push(cluster)
  if (explain) parts.push(spellKey('explain', language))
  return parts.join(', ')
}

/** Formats an argument as "Label: value", or as just the label if it is a flag that is set. */
function formatArgument(entry: Entry, name: string, value: string, language: Language): string {
  const label = labelField(entry, name, language)
  const { data } = findArg(entry.command.args, name)!.safeParse(value)
  return data === true ? label : `${label}: ${formatValue(entry, name, value, language)}`
}

function formatValue(entry: Entry, name: string, value: string, language: Language): string {
  const schema = findArg(entry.command.args, name)!
  const option = String(schema.safeParse(value).data)
  const isOption = describeArg(schema).options?.includes(option)
  return isOption ? labelOption(entry, option, language) : spellValue({ name, schema }, value, language)
}

/** Lowercases the first letter, unless the text starts with an abbreviation such as "VLAN". */
export const toLowerInitial = (text: string): string =>
  text.replace(/^\p{Lu}(?=\p{Ll})/u, (letter) => letter.toLowerCase())
