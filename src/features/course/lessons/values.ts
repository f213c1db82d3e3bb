/**
 * The zod schemas from which the schema of a lesson file is built, beyond those that blueprints have.
 *
 * Teachers write these files by hand, so the schemas are lenient about form: a single item needs no list, and a text
 * may have one language or two. Each mistake gets a sentence in both languages at its own line, which is why these use
 * transforms where zod's unions would report one vague error.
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

/** The arguments that follow the code of a fault: the values that its text shows. */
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

/** Reports a fault of the value that is being parsed, or of the one at `path` below it. */
export function refuse<Code extends LessonFaultCode>(
  context: Context,
  code: Code,
  ...rest: [...FaultArguments<Code>, path?: PropertyKey[]]
): never
export function refuse(context: Context, code: LessonFaultCode, values?: Values, path: PropertyKey[] = []): never {
  // The signature has checked the values against the text of this code.
  const describe = (language: Language) => interpolateUnchecked(lessonFaultTexts[language][code], values)
  const params = { code: 'wrong', says: { en: describe('en'), es: describe('es') } }
  context.addIssue({ code: 'custom', message: code, path, params })
  return z.NEVER
}

/** Parses a value with a schema that was chosen by looking at it. Unlike a union, this keeps each fault at its own line. */
export function parseWith<T>(schema: z.ZodType<T>, value: unknown, context: Context): T {
  const parsed = schema.safeParse(value, { reportInput: true })
  if (parsed.success) return parsed.data

  context.issues.push(...(parsed.error.issues as z.core.$ZodRawIssue[]))
  return z.NEVER
}

export function singleText(maxLength: number): z.ZodType<string> {
  return z.unknown().transform((value, context) => {
    if (value === undefined) return refuse(context, 'missing')
    if (typeof value === 'object') return refuse(context, 'text')

    const written = String(value).trim()
    if (written === '') return refuse(context, 'missing')
    return written.length > maxLength ? refuse(context, 'too-long', { limit: maxLength }) : written
  })
}

/** A text in one language, or `{ en: …, es: … }`. */
export function lessonText(maxLength: number): z.ZodType<LessonText> {
  const inOneLanguage = singleText(maxLength).transform((written) => ({ en: written, es: written }))
  const byLanguage = map({ en: singleText(maxLength).optional(), es: singleText(maxLength).optional() }).transform(
    ({ en, es }) => ({ en: en ?? es!, es: es ?? en! }),
  )

  return z.unknown().transform((value, context) => {
    const namesLanguages = isMap(value) && languages.some((language) => language in value)
    return parseWith<LessonText>(namesLanguages ? byLanguage : inOneLanguage, value, context)
  })
}

export function wordOf<const W extends string>(words: readonly W[]): z.ZodType<W> {
  return z.unknown().transform((value, context) => {
    const word = words.find((candidate) => candidate.toLowerCase() === String(value).toLowerCase())
    return word ?? refuse(context, 'one-of', { words: words.join(', ') })
  })
}

/** A list of 1 to `maxCount` items. A single item needs no brackets. */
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

type Variant<S> = { [K in keyof S]: S[K] extends z.ZodType<infer T> ? T & { kind: K } : never }[keyof S]

/** A map whose kind is the first key of `schemas` that it has, such as `guest` in `{ guest: web1, state: running }`. */
export function byFirstKey<S extends Record<string, z.ZodType<object>>>(schemas: S): z.ZodType<Variant<S>> {
  const kinds = Object.keys(schemas)
  return z.unknown().transform((value, context) => {
    const kind = isMap(value) ? kinds.find((key) => key in value) : undefined
    if (kind === undefined) return refuse(context, 'unknown-kind', { words: kinds.join(', ') })
    return { ...parseWith(schemas[kind]!, value, context), kind } as Variant<S>
  })
}
