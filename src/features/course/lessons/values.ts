/**
 * The zod building blocks for lesson files, in addition to those that are shared with blueprints.
 *
 * Teachers write these files by hand, so the schemas are lenient: a single item doesn't have to be a list, and a text
 * can be in one language or both. We want every mistake (a "fault") to get a specific message in both languages, at its
 * own line. That's why these schemas use transforms instead of zod's unions, which would report a single vague error.
 */
import { z } from 'zod'
import { map } from '../../../config/kinds.ts'
import { isMap } from '../../../config/shorthands.ts'
import { createTranslate, interpolateUnchecked, type Language, languages } from '../../../core/language.ts'
import type { ValueArguments, Values } from '../../../core/placeholders.ts'
import type { LessonText } from '../lesson.ts'
import { nodeNames } from '../starting-steps.ts'
import { type LessonFaultCode, lessonFaultTexts } from './texts.ts'

type Context = Pick<z.RefinementCtx, 'addIssue' | 'issues'>

/** The arguments that follow a fault's code, which hold the values for the placeholders in its message. */
export type FaultArguments<Code extends LessonFaultCode> = ValueArguments<(typeof lessonFaultTexts.en)[Code]>

export function describeLessonFault<Code extends LessonFaultCode>(
  code: Code,
  ...values: FaultArguments<Code>
): LessonText {
  return {
    en: createTranslate(lessonFaultTexts.en)(code, ...values),
    es: createTranslate(lessonFaultTexts.es)(code, ...values),
  }
}

/**
 * Adds a zod issue for the value that is being parsed, or for the one at `path` inside it. Returns `z.NEVER`, so a
 * transform can return the result.
 */
export function refuse<Code extends LessonFaultCode>(
  context: Context,
  code: Code,
  ...rest: [...FaultArguments<Code>, path?: PropertyKey[]]
): never
export function refuse(context: Context, code: LessonFaultCode, values?: Values, path: PropertyKey[] = []): never {
  // No placeholder check is needed here, because the public signature has already done it.
  const describe = (language: Language) => interpolateUnchecked(lessonFaultTexts[language][code], values)
  // `code: 'wrong'` only makes this look like a blueprint error. The message that is shown comes from `says`.
  const params = { code: 'wrong', says: { en: describe('en'), es: describe('es') } }
  context.addIssue({ code: 'custom', message: code, path, params })
  return z.NEVER
}

/**
 * Parses a value with `schema` from inside a transform, forwarding any issues to `context`. Unlike a union, this keeps
 * each issue at its own path, and therefore its own line.
 */
export function parseWith<T>(schema: z.ZodType<T>, value: unknown, context: Context): T {
  const parsed = schema.safeParse(value, { reportInput: true })
  if (parsed.success) return parsed.data

  context.issues.push(...(parsed.error.issues as z.core.$ZodRawIssue[]))
  return z.NEVER
}

/** Accepts a non-empty string of limited length. Numbers and booleans are converted to strings. */
export function singleText(maxLength: number): z.ZodType<string> {
  return z.unknown().transform((value, context) => {
    if (value === undefined) return refuse(context, 'missing')
    if (typeof value === 'object') return refuse(context, 'text')

    const written = String(value).trim()
    if (written === '') return refuse(context, 'missing')
    return written.length > maxLength ? refuse(context, 'too-long', { limit: maxLength }) : written
  })
}

/** Accepts a plain text or `{ en: …, es: … }`. If only one language is given, it's used for both. */
export function lessonText(maxLength: number): z.ZodType<LessonText> {
  const inOneLanguage = singleText(maxLength).transform((written) => ({ en: written, es: written }))
  const byLanguage = map({ en: singleText(maxLength).optional(), es: singleText(maxLength).optional() }).transform(
    ({ en, es }) => ({ en: en ?? es!, es: es ?? en! }),
  )

  return z.unknown().transform((value, context) => {
    const hasLanguageKeys = isMap(value) && languages.some((language) => language in value)
    return parseWith<LessonText>(hasLanguageKeys ? byLanguage : inOneLanguage, value, context)
  })
}

/** Accepts one of `words`, ignoring case. */
export function wordOf<const W extends string>(words: readonly W[]): z.ZodType<W> {
  return z.unknown().transform((value, context) => {
    const word = words.find((candidate) => candidate.toLowerCase() === String(value).toLowerCase())
    return word ?? refuse(context, 'one-of', { words: words.join(', ') })
  })
}

/** Accepts a list of 1 to `maxCount` items, or a single item without brackets. */
export function listOf<T>(item: z.ZodType<T>, maxCount: number): z.ZodType<T[]> {
  return z.unknown().transform((value, context) => {
    if (value === undefined) return refuse(context, 'missing')
    if (!Array.isArray(value)) return [parseWith(item, value, context)]

    if (value.length === 0) return refuse(context, 'missing')
    if (value.length > maxCount) return refuse(context, 'too-many', { limit: maxCount })
    return parseWith(z.array(item), value, context)
  })
}

export const nodeName: z.ZodType<string> = wordOf(nodeNames)
export const nodeList: z.ZodType<string[]> = listOf(nodeName, nodeNames.length)

/** The union of the schemas' outputs, each tagged with its key as `kind`. */
type Variant<S> = { [K in keyof S]: S[K] extends z.ZodType<infer T> ? T & { kind: K } : never }[keyof S]

/**
 * Accepts one of several kinds of map. The kind is the first key of `schemas` that the map has, and is added to the
 * result as `kind`. For example, `{ guest: web1, state: running }` is parsed with `schemas.guest`.
 */
export function byFirstKey<S extends Record<string, z.ZodType<object>>>(schemas: S): z.ZodType<Variant<S>> {
  const kinds = Object.keys(schemas)
  return z.unknown().transform((value, context) => {
    const kind = isMap(value) ? kinds.find((key) => key in value) : undefined
    if (kind === undefined) return refuse(context, 'unknown-kind', { words: kinds.join(', ') })
    return { ...parseWith(schemas[kind]!, value, context), kind } as Variant<S>
  })
}
