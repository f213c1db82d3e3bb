/**
 * Turns a command line into a readable button label: `vm shutdown web1 force:true` becomes "Shut down web1, force".
 *
 * Many buttons are created from just a command line, such as those suggested by an error's hint. They are stored with
 * that line as their label, and get a readable label on the way to the chat. A long label loses its arguments, unless
 * the button would then hide a change that it makes without asking.
 */
import { approvalClasses } from '../../core/command.ts'
import type { Language } from '../../core/language.ts'
import { type Action, isProposal, type Message, opensForm } from '../../core/message.ts'
import { describeArg, findArg } from '../../core/values/args.ts'
import type { Catalogue, Entry, Found } from '../catalogue.ts'
import { readArguments } from '../parse.ts'
import { findCommand } from '../repair-hint.ts'
import { spellKey, spellValue } from '../spanish-arguments.ts'
import { titleAct } from './act-titles.ts'
import { labelField } from './field-labels.ts'
import { labelOption } from './option-labels.ts'

/** Returns the message with a readable label on every button whose label is just its command line. */
export function withWordedButtons(message: Message, language: Language, catalogue: Catalogue): Message {
  function relabel(action: Action): Action {
    if (action.label !== action.line) return action

    const { label, isWhole } = labelBriefly(action.line, language, catalogue)
    const mayBeBrief = isWhole || isProposal(action.id) || opensForm(action.id)
    return { ...action, label: mayBeBrief ? label : labelLine(action.line, language, catalogue) }
  }

  return message.actions ? { ...message, actions: message.actions.map(relabel) } : message
}

const maxLabelWords = 6
/** About one line of a button on a phone. */
const maxLabelLength = 36

export const isShortLabel = (label: string): boolean =>
  label.length <= maxLabelLength && label.split(' ').length <= maxLabelWords

export interface ShortLabel {
  label: string
  /** False if the label leaves out a value, and its command would make a change without showing it first. */
  isWhole: boolean
}

/** Returns a label of a few words for a command line: with all arguments if they fit, else with the first or none. */
export function labelBriefly(line: string, language: Language, catalogue: Catalogue): ShortLabel {
  const found = findCommand(line, catalogue)
  const whole = labelLine(line, language, catalogue)
  if (!found || isShortLabel(whole)) return { label: whole, isWhole: true }

  const { entry, rest } = found
  const [first = ''] = entry.command.positionals ?? []
  const subject = readArguments(rest, entry.command).given.values[first]
  const withSubject = titleAct(entry, language, subject && formatValue(entry, first, subject, language))
  const label = isShortLabel(withSubject) ? withSubject : titleAct(entry, language)
  return { label, isWhole: !changesUnasked(entry) }
}

/** Returns whether a command may change something without asking for a confirmation. */
export const changesUnasked = ({ command }: Entry): boolean =>
  command.risk !== 'reads' && approvalClasses(command).length === 0

/** Returns the label for a command line with all its arguments. Text that isn't a command is returned unchanged. */
export function labelLine(line: string, language: Language, catalogue: Catalogue): string {
  const found = findCommand(line, catalogue)
  return found ? labelCommand(found, language, catalogue) : line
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

/** Formats a value as its option's label, or else as users type it. */
export function formatValue(entry: Entry, name: string, value: string, language: Language): string {
  const schema = findArg(entry.command.args, name)
  if (!schema) return value

  const option = String(schema.safeParse(value).data)
  const isOption = describeArg(schema).options?.includes(option)
  return isOption ? labelOption(entry, option, language) : spellValue({ name, schema }, value, language)
}

/** Lowercases the first letter, unless the text starts with an abbreviation such as "VLAN". */
export const toLowerInitial = (text: string): string =>
  text.replace(/^\p{Lu}(?=\p{Ll})/u, (letter) => letter.toLowerCase())
