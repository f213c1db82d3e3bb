/**
 * The building blocks of the schema of quorum.yaml: zod types whose errors are whole sentences with a hint.
 *
 * A value can be typed in the file or come from `${NAME}`, which is always text. So `leaf` turns every scalar into text
 * and parses that, and `8` and `"8"` mean the same. For example, `duration('1s', '24h')` reads `5m` as 300000 and
 * refuses `2d` with "must be a duration from 1s to 24h". Secrets are wrapped in `Secret`, so that they are not logged.
 */
import { z } from 'zod'
import { Secret } from '../core/secret.ts'
import { parseChoice } from '../core/values/choice.ts'
import { parseDurationMs } from '../core/values/duration.ts'
import { withoutInvisible } from '../syntax/pasted.ts'

const dayMs = 86_400_000

/**
 * What the types below add to an issue of zod, whose message is what the fault says. Issues that zod raises by itself have the
 * hint as their message, or for a map its keys. No message contains the value: issues.ts adds it if it is no secret.
 */
export interface IssueParams {
  hint: string
  /** The value follows at the end of the sentence. */
  showValue: boolean
}

class InvalidValueError extends Error {
  readonly hint: string | undefined

  constructor(says: string, hint?: string) {
    super(says)
    this.hint = hint
  }
}

/** Refuses a value in the `parse` of a `leaf` with a sentence of its own. */
export function rejectValue(says: string, hint?: string): never {
  throw new InvalidValueError(says, hint)
}

/** What each kind of value must be, for docs/reference/configuration.md. */
export const expectations = z.registry<{ expects: string }>()

/**
 * A single value. `expects` follows "must be", and `parse` returns undefined for what is no such value. It gets numbers and
 * booleans as text, like values from `${NAME}`.
 */
export const leaf = <T>(expects: string, hint: string, parse: (text: string) => T | undefined) =>
  z
    .unknown()
    .transform((value, context): T => {
      const refuse = (says: string, details: Partial<IssueParams> = {}): never => {
        const params: IssueParams = { hint: details.hint ?? hint, showValue: details.showValue ?? false }
        context.addIssue({ code: 'custom', message: says, params: { ...params } })
        return z.NEVER
      }

      if (value === undefined || value === null) return refuse('is missing')
      if (typeof value === 'object') return refuse(`must be ${expects}, not a ${Array.isArray(value) ? 'list' : 'map'}`)

      try {
        return parse(String(value)) ?? refuse(`must be ${expects}`, { showValue: true })
      } catch (error) {
        if (error instanceof InvalidValueError) return refuse(error.message, { hint: error.hint ?? hint })
        throw error
      }
    })
    .register(expectations, { expects })

/** A map that allows no other keys. The message of its error is the list of allowed keys. */
export const map = <S extends z.core.$ZodLooseShape>(shape: S) =>
  z.strictObject(shape, { error: () => Object.keys(shape).join(' ') })

/** A map whose keys people choose. */
export const named = <T extends z.ZodType>(value: T, example: string) =>
  z.record(z.string(), value, { error: () => `Write ${example}.` })

/** @param min the smallest number of entries */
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

/** `250ms`, `2s`, `5m`, `1h` → milliseconds, from `min` to `max` (both written the same way). */
export const duration = (min: string, max: string) =>
  leaf(`a duration from ${min} to ${max}`, 'Write a whole number and its unit: 250ms, 2s, 5m or 1h.', (text) => {
    const ms = parseDurationMs(text)
    return ms !== undefined && ms >= parseDurationMs(min)! && ms <= parseDurationMs(max)! ? ms : undefined
  })

/** `90d` → 90. */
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

/** Any text that is not empty, exactly as it is written. */
export const secret = leaf('text', secretHint, readSecret)

/** A secret that a service has generated. It has no spaces or quotes, so those around it come from copying. */
export const tokenSecret = leaf('text', secretHint, (text) => {
  const token = withoutInvisible(text)
    .trim()
    .replace(/^["'“‘](.*)["'”’]$/, '$1')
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
