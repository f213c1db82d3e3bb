/**
 * Labels a button in words: `vm shutdown web1 force:true` reads "Shut down web1, force".
 *
 * Many buttons are made from a line alone, such as those from the hint of a refusal. They are stored with that line as their label,
 * and get their words on the way to the chat. Every value of the line is named, so that a button hides nothing that it does.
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

export function withWordedButtons(message: Message, language: Language, catalogue: Catalogue): Message {
  const word = (action: Action): Action =>
    action.label === action.line ? { ...action, label: labelLine(action.line, language, catalogue) } : action

  const { actions, abridged } = message
  const worded = { ...message }
  if (actions) worded.actions = actions.map(word)
  if (abridged?.actions) worded.abridged = { ...abridged, actions: abridged.actions.map(word) }
  return worded
}

/** A line that is no command stays as it is. */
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
  const helpTopic = catalogue.get(values.command ?? '')
  if (helpTopic) return titleAct(entry, language, titleAct(helpTopic, language))

  const [first = ''] = entry.command.positionals ?? []
  const { [first]: subject, ...others } = values
  const parts = [
    titleAct(entry, language, subject && wordValue(entry, first, subject, language)),
    ...Object.entries(others).map(([name, value]) => toLowerInitial(wordArgument(entry, name, value, language))),
  ]
  if (at !== undefined) parts.push(at)
  if (cluster !== undefined) parts.push(cluster)
  if (explain) parts.push(spellKey('explain', language))
  return parts.join(', ')
}

function wordArgument(entry: Entry, name: string, value: string, language: Language): string {
  const label = labelField(entry, name, language)
  const { data } = findArg(entry.command.args, name)!.safeParse(value)
  return data === true ? label : `${label}: ${wordValue(entry, name, value, language)}`
}

function wordValue(entry: Entry, name: string, value: string, language: Language): string {
  const schema = findArg(entry.command.args, name)!
  const option = String(schema.safeParse(value).data)
  const isOption = describeArg(schema).options?.includes(option)
  return isOption ? labelOption(entry, option, language) : spellValue({ name, schema }, value, language)
}

/** An abbreviation such as "VLAN" keeps its capitals. */
export const toLowerInitial = (text: string): string =>
  text.replace(/^\p{Lu}(?=\p{Ll})/u, (letter) => letter.toLowerCase())
