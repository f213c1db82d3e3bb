/** Turns a refusal, which is a code and its values, into what a person reads: what happened, and the next step. */

import { type ErrorText, type Unavailable, UserError } from '../core/errors.ts'
import { getLanguage, interpolate, interpolateUnchecked } from '../core/language.ts'
import type { Message, MessageError } from '../core/message.ts'
import type { Values } from '../core/placeholders.ts'
import type { Strings } from '../core/ports.ts'
import { interpolateHint } from '../core/shell.ts'
import { formatSize, maxNameLength } from '../core/values/args.ts'
import { spellKey, spellOption } from './spanish-arguments.ts'

/** Words by code of the command or worker at hand; they come before the shared ones. */
export type OwnErrors = Readonly<Record<string, ErrorText>> | undefined

export const findErrorText = (strings: Strings, ownErrors: OwnErrors, code: string): ErrorText =>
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
