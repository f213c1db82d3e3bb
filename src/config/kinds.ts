/**
 * The building blocks for the schema of quorum.yaml: zod types whose errors are full sentences with a hint.
 *
 * A value is either written in the file or comes from a `${NAME}` reference, which is always a string. So `leaf`
 * converts every scalar to a string before parsing it, and `8` and `"8"` mean the same. For example,
 * `duration('1s', '24h')` parses `5m` as 300000 and rejects `2d` with "must be a duration from 1s to 24h". Secrets are
 * wrapped in `Secret` so that they aren't logged.
 */
import { z } from 'zod'
import { Secret } from '../core/secret.ts'
import { parseChoice } from '../core/values/choice.ts'
import { parseDurationMs } from '../core/values/duration.ts'
import { withoutInvisible } from '../syntax/pasted.ts'

const dayMs = 86_400_000

/**
 * The extra data that `leaf` attaches to its zod issues, for issues.ts to build an error from.
 *
 * Issues that zod raises itself, for a map or a list, have no such data. For those we store the hint in `message`. No
 * message contains the invalid value, because it may be a secret.
 */
export interface IssueParams {
  hint: string
  /** Whether to append the invalid value to the error text. */
  showValue: boolean
}

class InvalidValueError extends Error {
  readonly hint: string | undefined

  constructor(says: string, hint?: string) {
    super(says)
    this.hint = hint
  }
}

/**
 * Rejects a value from inside the `parse` function of a `leaf`. `says` follows the setting's name, as in "is empty".
 */
export function rejectValue(says: string, hint?: string): never {
  throw new InvalidValueError(says, hint)
}

/** Records what each schema expects, for generating docs/reference/configuration.md. */
export const expectations = z.registry<{ expects: string }>()

/**
 * Builds the schema for a scalar value.
 * @param expects completes the sentence "must be …"
 * @param parse returns `undefined` for an invalid value. Numbers and booleans are passed as strings, just like values
 *   from `${NAME}`.
 */
export const leaf = <T>(expects: string, hint: string, parse: (text: string) => T | undefined) =>
  z
    .unknown()
    .transform((value, context): T => {
      const addIssue = (says: string, details: Partial<IssueParams> = {}): never => {
        const params: IssueParams = { hint: details.hint ?? hint, showValue: details.showValue ?? false }
        context.addIssue({ code: 'custom', message: says, params: { ...params } })
        return z.NEVER
      }

      if (value === undefined || value === null) return addIssue('is missing')
      if (typeof value === 'object')
        return addIssue(`must be ${expects}, not a ${Array.isArray(value) ? 'list' : 'map'}`)

      try {
        return parse(String(value)) ?? addIssue(`must be ${expects}`, { showValue: true })
      } catch (error) {
        if (error instanceof InvalidValueError) return addIssue(error.message, { hint: error.hint ?? hint })
        throw error
      }
    })
    .register(expectations, { expects })

/** A map with a fixed set of keys. Its error message is the list of allowed keys, which issues.ts turns into a hint. */
export const map = <S extends z.core.$ZodLooseShape>(shape: S) =>
  z.strictObject(shape, { error: () => Object.keys(shape).join(' ') })

/** A map whose keys are chosen by the user. */
export const named = <T extends z.ZodType>(value: T, example: string) =>
  z.record(z.string(), value, { error: () => `Write ${example}.` })

/** A list with at least `min` entries. `example` is shown in the error's hint. */
export const list = <T extends z.ZodType>(item: T, example: string, min = 1) => {
  const error = () => `Write ${example}.`
  return z.array(item, { error }).min(min, { error })
}

export const oneOf = <const T extends string>(...words: T[]) =>
  leaf(words.length === 1 ? words[0]! : `one of ${words.join(', ')}`, `Write ${words.join(' or ')}.`, (text) =>
    parseChoice(words, text),
  )

export const matching = (pattern: RegExp, expects: string, hint: string) =>
  leaf(expects, hint, (text) => (pattern.test(text) ? text : undefined))

export const wholeNumber = (min: number, max: number) =>
  leaf(`a whole number from ${min} to ${max}`, `Write a number from ${min} to ${max}.`, (text) => {
    const number = /^\d{1,9}$/.test(text) ? Number(text) : Number.NaN
    return number >= min && number <= max ? number : undefined
  })

/** A duration such as `250ms`, `2s`, `5m` or `1h`, parsed to milliseconds. `min` and `max` use the same format. */
export const duration = (min: string, max: string) =>
  leaf(`a duration from ${min} to ${max}`, 'Write a whole number and its unit: 250ms, 2s, 5m or 1h.', (text) => {
    const ms = parseDurationMs(text)
    return ms !== undefined && ms >= parseDurationMs(min)! && ms <= parseDurationMs(max)! ? ms : undefined
  })

/** A duration such as `90d`, parsed to a whole number of days. */
export const days = (min: number, max: number) =>
  leaf(`a number of days from ${min}d to ${max}d`, 'Write a whole number and d: 90d.', (text) => {
    const count = (parseDurationMs(text) ?? Number.NaN) / dayMs
    return Number.isInteger(count) && count >= min && count <= max ? count : undefined
  })

const secretHint = `Write \${NAME} to take it from the environment, or \${file:PATH} to take it from a file.`

function readSecret(text: string): Secret {
  if (text === '') rejectValue('is empty')
  if (/\p{Cc}/u.test(text)) rejectValue('has a line break or another control character, which no request can carry')
  return new Secret(text)
}

/** A non-empty secret, used exactly as written. */
export const secret = leaf('text', secretHint, readSecret)

/** A token generated by a service. Tokens contain no spaces or quotes, so we strip any that were pasted around it. */
export const tokenSecret = leaf('text', secretHint, (text) => {
  const token = withoutInvisible(text)
    .trim()
    .replace(/^["'“‘](.*)["'”’]$/, '$1')
  // Catch a whole Proxmox token, such as `quorum@pve!bot=SECRET`.
  if (/^[^\s!]+![\w.-]+=/.test(token))
    rejectValue('holds the id of the token too', 'Write only what comes after the =.')
  if (/[^\p{ASCII}]/u.test(token))
    rejectValue('has a character that no token has, such as a long dash', 'Copy it again from where it was created.')
  return readSecret(token)
})

/** A URL that is itself a secret. */
export const secretUrl = leaf(
  'a URL',
  `Write the whole address, https://…, or \${NAME} for one in the environment.`,
  (text) =>
    /^https?:\/\//.test(text) && URL.canParse(text)
      ? new Secret(text)
      : rejectValue('must be a URL with http or https'),
)
