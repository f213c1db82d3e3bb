/**
 * Turns an error into the message that a user sees in the chat.
 *
 * An error only has a code and some values. We look up the code's text in the user's language and fill in the values.
 * The result has two parts: `says` explains what went wrong, and `hint` suggests what to do next.
 */

import { titleError } from '../core/cards/error-card.ts'
import { type ErrorText, type Unavailable, UserError } from '../core/errors.ts'
import { getLanguage, interpolate, interpolateUnchecked } from '../core/language.ts'
import type { Message, MessageError } from '../core/message.ts'
import type { Values } from '../core/placeholders.ts'
import type { Strings } from '../core/ports.ts'
import { interpolateHint } from '../core/shell.ts'
import { formatSize, maxNameLength } from '../core/values/args.ts'
import { spellKey, spellOption } from './spanish-arguments.ts'

/** A command's or worker's own error texts, by code. They take precedence over the shared ones. */
export type OwnErrors = Readonly<Record<string, ErrorText>> | undefined

/** Returns the text for an error code. Unknown codes get the generic text for an error from Proxmox. */
export const findErrorText = (strings: Strings, ownErrors: OwnErrors, code: string): ErrorText =>
  ownErrors?.[code] ?? (strings.errors as Record<string, ErrorText>)[code] ?? strings.errors['proxmox-refused']

/** Describes the values that an argument of the kind `values.kind` accepts, including its limits or options. */
export function describeExpectedValue(strings: Strings, values: Values): string {
  const kind = (strings.kinds as Record<string, string>)[String(values.kind)] ?? strings.kinds.text
  const options = spellList(values.options, (option) => spellOption(option, getLanguage(strings)))
  const max = values.kind === 'name' ? (values.max ?? maxNameLength) : values.max
  return interpolateUnchecked(kind, { ...values, max, options })
}

const spellList = (list: Values[string], spellItem: (item: string) => string): string | undefined =>
  list?.toString().split(', ').map(spellItem).join(', ')

/** For each error code, the value that contains argument names. `arg` contains one for every code. */
const keyValues: Readonly<Record<string, string>> = { 'unknown-argument': 'known', 'unknown-argument-near': 'near' }

/** Returns an error's values with any argument names translated into the user's language. */
function spellKeys(strings: Strings, { code, values }: UserError): Values {
  const spelled = { ...values }
  for (const name of ['arg', keyValues[code] ?? 'arg']) {
    if (name in values) spelled[name] = spellList(values[name], (key) => spellKey(key, getLanguage(strings)))
  }
  return spelled
}

/**
 * Adds derived values for the text: `{wants}` describes the expected value, and `{free}` is `freeBytes` as a readable
 * size.
 */
function addReadableValues(strings: Strings, values: Values): Values {
  const readable: Record<string, string | number | undefined> = { ...values }
  if (values.kind !== undefined) readable.wants = describeExpectedValue(strings, values)
  for (const key of ['needBytes', 'freeBytes', 'memoryBytes']) {
    const bytes = values[key]
    if (typeof bytes === 'number') readable[key.replace('Bytes', '')] = formatSize(bytes)
  }
  return readable
}

/** Returns the key of the error's text. That is its code, unless the value `textCode` selects another wording. */
function chooseTextCode(error: UserError | Unavailable): string {
  const textCode = error instanceof UserError ? error.values.textCode : undefined
  return textCode?.toString() ?? error.code
}

/**
 * Fills in the explanation, using the form's label for the argument if there is one. Hints keep the key, which users
 * type.
 */
const interpolateSays = (says: string, values: Values): string =>
  interpolateUnchecked(says, { ...values, arg: values.argLabel ?? values.arg })

/**
 * Builds the `error` of a message in the user's language. If there are several errors, it lists them all. `fields` has
 * the errors by argument, and `raw` has Proxmox's original message.
 */
export function toMessageError(
  strings: Strings,
  ownErrors: OwnErrors,
  error: UserError | Unavailable,
  context: Values = {},
): MessageError {
  const { says, hint, button } = findErrorText(strings, ownErrors, chooseTextCode(error))
  const errorValues = error instanceof UserError ? spellKeys(strings, error) : { service: error.service }
  const values = addReadableValues(strings, { shellLines: strings.common.linesOfExplain, ...context, ...errorValues })

  // One error can carry `others` from the same input. `says` then has a line for each of them.
  const faults = error instanceof UserError ? [error, ...error.others] : []
  const describeFault = (fault: UserError) => {
    const faultValues = addReadableValues(strings, { ...context, ...spellKeys(strings, fault) })
    return interpolateSays(findErrorText(strings, ownErrors, chooseTextCode(fault)).says, faultValues)
  }

  const hasSeveralFaults = faults.length > 1
  // For several invalid arguments, use the general hint that points to the help. That doesn't help with errors about
  // guests.
  const hasSeveralBadArguments = hasSeveralFaults && faults.some((fault) => fault.values.guest === undefined)
  const nextStep = hasSeveralBadArguments && button === undefined ? strings.errors['bad-argument'].hint : hint
  const described: MessageError = {
    code: error.code,
    says: hasSeveralFaults ? faults.map(describeFault).join('\n') : interpolateSays(says, values),
    hint: readHint(interpolateHint(nextStep, values)),
  }
  // Mention if the item may only be invisible to us because a privilege is missing.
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

/**
 * Builds an error message. Its state is `refused` for a user error, and `failed` if a service was unavailable. Its
 * title is the error's reason, unless `context` has one.
 */
export function errorMessage(
  strings: Strings,
  ownErrors: OwnErrors,
  error: UserError | Unavailable,
  context: Values & { title?: string } = {},
): Message {
  const described = toMessageError(strings, ownErrors, error, context)
  return {
    title: context.title ?? titleError(described, undefined, getLanguage(strings)),
    state: error instanceof UserError ? 'refused' : 'failed',
    error: described,
  }
}

/**
 * Formats a hint for display. A command with a trailing `  # remark` becomes the command in backticks plus the remark
 * in parentheses, because users would otherwise paste the remark too.
 */
export function readHint(written: string): string {
  const [, line, remark] = /^(.*?)(?<!\s)\s{2,}# (.*)$/s.exec(written) ?? []
  return line === undefined ? written : `\`${line}\` (${remark})`
}
