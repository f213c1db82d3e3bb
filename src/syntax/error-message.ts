/** Turns a refusal, which is a code and its values, into what a person reads: what happened, the next step, and its buttons. */

import { type ErrorText, type Unavailable, UserError } from '../core/errors.ts'
import { getLanguage, interpolate, interpolateUnchecked } from '../core/language.ts'
import { type Action, commandButton, type Message, type MessageError } from '../core/message.ts'
import type { Values } from '../core/placeholders.ts'
import type { Strings } from '../core/ports.ts'
import { interpolateHint } from '../core/shell.ts'
import { formatSize, maxNameLength } from '../core/values/args.ts'
import type { Catalogue } from './catalogue.ts'
import { findLinesInProse } from './lines-in-prose.ts'
import { assignArguments, convertArguments, listMissingArguments, tokenize } from './parse.ts'
import { spellKey, spellOption } from './spanish-arguments.ts'

/** Words by code of the command or worker at hand; they come before the shared ones. */
export type OwnErrors = Readonly<Record<string, ErrorText>> | undefined

const findErrorText = (strings: Strings, ownErrors: OwnErrors, code: string): ErrorText =>
  ownErrors?.[code] ?? (strings.errors as Record<string, ErrorText>)[code] ?? strings.errors['proxmox-refused']

/** What a kind of argument wants, with its bounds. */
export function describeExpectedValue(strings: Strings, values: Values): string {
  const kind = (strings.kinds as Record<string, string>)[String(values.kind)] ?? strings.kinds.text
  const options = spellList(values.options, (option) => spellOption(option, getLanguage(strings)))
  const max = values.kind === 'name' ? (values.max ?? maxNameLength) : values.max
  return interpolateUnchecked(kind, { ...values, max, options })
}

const spellList = (list: Values[string], spellItem: (item: string) => string): string | undefined =>
  list?.toString().split(', ').map(spellItem).join(', ')

/** The values of a refusal that are keys of arguments, by its code. `arg` is one in every refusal. */
const keyValues: Readonly<Record<string, string>> = { 'unknown-argument': 'known', 'unknown-argument-near': 'near' }

function spellKeys(strings: Strings, { code, values }: UserError): Values {
  const spelled = { ...values }
  for (const name of ['arg', keyValues[code] ?? 'arg']) {
    if (name in values) spelled[name] = spellList(values[name], (key) => spellKey(key, getLanguage(strings)))
  }
  return spelled
}

/** Adds what a kind of argument wants, and each number of bytes as a size: `{free}` for `freeBytes`. */
function addReadableValues(strings: Strings, values: Values): Values {
  const readable: Record<string, string | number | undefined> = { ...values }
  if (values.kind !== undefined) readable.wants = describeExpectedValue(strings, values)
  for (const key of ['needBytes', 'freeBytes', 'memoryBytes']) {
    const bytes = values[key]
    if (typeof bytes === 'number') readable[key.replace('Bytes', '')] = formatSize(bytes)
  }
  return readable
}

/** Programs rely on an error's code, so another wording for the same code is named by the value `textCode`. */
function chooseTextCode(error: UserError | Unavailable): string {
  const textCode = error instanceof UserError ? error.values.textCode : undefined
  return textCode?.toString() ?? error.code
}

/** In a form an argument is named by its label. The next step keeps its key, which is what people type. */
const interpolateSays = (says: string, values: Values): string =>
  interpolateUnchecked(says, { ...values, arg: values.argLabel ?? values.arg })

/** The `error` of a message, in the reader's language, with Proxmox's own message. */
export function toMessageError(
  strings: Strings,
  ownErrors: OwnErrors,
  error: UserError | Unavailable,
  context: Values = {},
): MessageError {
  const { says, hint, button } = findErrorText(strings, ownErrors, chooseTextCode(error))
  const errorValues = error instanceof UserError ? spellKeys(strings, error) : { service: error.service }
  const values = addReadableValues(strings, { shellLines: strings.common.linesOfExplain, ...context, ...errorValues })

  const faults = error instanceof UserError ? [error, ...error.others] : []
  const describeFault = (fault: UserError) => {
    const faultValues = addReadableValues(strings, { ...context, ...spellKeys(strings, fault) })
    return interpolateSays(findErrorText(strings, ownErrors, chooseTextCode(fault)).says, faultValues)
  }

  const hasSeveralFaults = faults.length > 1
  // The help explains several wrong arguments at once, but no fault of a guest.
  const hasSeveralBadArguments = hasSeveralFaults && faults.some((fault) => fault.values.guest === undefined)
  const nextStep = hasSeveralBadArguments && button === undefined ? strings.errors['bad-argument'].hint : hint
  const described: MessageError = {
    code: error.code,
    says: hasSeveralFaults ? faults.map(describeFault).join('\n') : interpolateSays(says, values),
    hint: readHint(interpolateHint(nextStep, values)),
  }
  if (values.hiddenWithout !== undefined) {
    described.says += ` ${interpolate(strings.common.mayBeHidden, { privilege: values.hiddenWithout })}`
  }

  const argumentFaults = faults.filter((fault) => fault.values.arg !== undefined)
  if (argumentFaults.length > 0) {
    described.fields = Object.fromEntries(argumentFaults.map((fault) => [fault.values.arg, describeFault(fault)]))
  }
  if (error instanceof UserError && error.raw !== undefined) described.raw = error.raw
  return described
}

/** A message that says why not: `refused` for what the person can change, `failed` for what did not answer. */
export function errorMessage(
  strings: Strings,
  ownErrors: OwnErrors,
  error: UserError | Unavailable,
  context: Values & { title: string },
): Message {
  return {
    title: context.title,
    state: error instanceof UserError ? 'refused' : 'failed',
    error: toMessageError(strings, ownErrors, error, context),
  }
}

/** The next step as a person reads it. `LINE   # remark` becomes a sentence, since people paste whole lines. */
export function readHint(written: string): string {
  const [, line, remark] = /^(.*?)(?<!\s)\s{2,}# (.*)$/s.exec(written) ?? []
  return line === undefined ? written : `\`${line}\` (${remark})`
}

/** Adds the lines of the next step that do something when they are sent as they are: only these may be offered as buttons. */
export function withCommands(error: MessageError, catalogue: Catalogue): MessageError {
  const { hint } = error
  const quoted = [...hint.matchAll(/`([^`\n]+)`/g)].map(([, code]) => code!)
  const inProse = findLinesInProse(hint, 'hint', catalogue).filter(({ isSetOff }) => isSetOff)
  const lines = quoted.length > 0 ? quoted : [hint, ...inProse.map(({ line }) => line)]
  const commands = [...new Set(lines)].filter((line) => isComplete(line, catalogue))
  return { ...error, commands }
}

const maxButtons = 3

/**
 * A button for each command of the next step. The first has the label of the error's text if there is one, the others their line,
 * which labels/buttons.ts puts into words.
 * @param error with its `commands`
 */
export function fixButtons(
  strings: Strings,
  ownErrors: OwnErrors,
  { code, hint, commands = [] }: MessageError,
): Action[] {
  const { button } = findErrorText(strings, ownErrors, code)
  const firstInHint = /`([^`\n]+)`/.exec(hint)?.[1]

  return commands.slice(0, maxButtons).map((command, i) => {
    const line = command.replace(/^\/?pve /, '')
    // The label belongs to the hint's first line, which is missing here if the reader may not run it.
    const hasLabel = button !== undefined && i === 0 && (firstInHint ?? command) === command
    return commandButton(line, hasLabel ? button : line)
  })
}

/** A place that the reader must fill: `ADDRESS`, `to:NODE`, `{name}`, `…`. */
const hasPlaceholder = (line: string): boolean => /…|\{\w+\}|(?:^|[\s:=/])[A-ZÁÉÍÓÚÑ]{2,}\d?(?=$|[\s:=/,])/u.test(line)

/** Whether a line is a command with arguments that it takes. One without any argument opens its form. */
export function isComplete(line: string, catalogue: Catalogue): boolean {
  if (hasPlaceholder(line)) return false
  try {
    const found = catalogue.findExact(tokenize(line.replace(/^\/?pve /, '')))
    if (!found) return false

    const { command } = found.entry
    const given = assignArguments(found.rest, command)
    const opensForm = found.rest.length === 0 || listMissingArguments(given, command).length > 0
    // `convertArguments` refuses a value that its argument does not take.
    if (!opensForm) convertArguments(given, command)
    return true
  } catch (error) {
    if (error instanceof UserError) return false
    throw error
  }
}
