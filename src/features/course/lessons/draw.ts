/**
 * Randomizes a lesson's challenge for each student, so that they can't simply copy each other's commands. The lesson
 * file lists pools of values under `draw`, and uses them through `${name}` placeholders.
 *
 * For example, with the pool `from, to: [pve1, pve2, pve3]`, the text "Migrate it from ${from} to ${to}" gives each
 * student two different nodes.
 *
 * The values are derived from the student's random seed. They are also stored with the challenge, so that they stay the
 * same after a reset, and even after the teacher has edited a pool.
 */
import { z } from 'zod'
import type { Path } from '../../../config/faults.ts'
import { isMap } from '../../../config/shorthands.ts'
import { shuffle } from '../seeded.ts'
import { refuse } from './values.ts'

/** Placeholder names and the values to draw them from. Each name gets a different value. */
export interface DrawPool {
  names: string[]
  values: string[]
}

export type DrawnValues = ReadonlyMap<string, string>

const maxPools = 20
const maxValues = 100
const maxValueLength = 100
const placeholder = /\$\{([^{}\n]*)\}/g

/** Parses the `draw` map, whose entries look like `shop: [blog, wiki]`, `cores: 2..6` or `from, to: [pve1, pve2]`. */
export const drawSchema: z.ZodType<DrawPool[]> = z.record(z.string(), z.unknown()).transform((entries, context) => {
  if (Object.keys(entries).length > maxPools) return refuse(context, 'too-many', { limit: maxPools })

  return Object.entries(entries).map(([key, written]) => {
    const names = key.split(',').map((name) => name.trim())
    // `refuse` records a validation error with this code and these message values, at the path `[key]`.
    if (!names.every((name) => /^[\p{L}\d_-]+$/u.test(name))) return refuse(context, 'draw-name', {}, [key])

    const values = listValues(written)
    const areUsable =
      values.length >= names.length && values.length <= maxValues && new Set(values).size === values.length
    return areUsable
      ? { names, values }
      : refuse(context, 'draw-values', { count: names.length, limit: maxValues }, [key])
  })
})

/** Expands a list of short values or a range like `2..6`. Returns an empty list for anything else. */
function listValues(written: unknown): string[] {
  if (Array.isArray(written)) {
    const areWords = written.every((value) => typeof value !== 'object' && String(value).length <= maxValueLength)
    return areWords ? written.map(String) : []
  }

  const range = /^(\d{1,9}) ?\.\. ?(\d{1,9})$/.exec(String(written))
  if (!range) return []

  const min = Number(range[1])
  // Stop at one more than the limit. That's enough for the caller to reject a huge range.
  const count = Math.min(Number(range[2]) - min + 1, maxValues + 1)
  return Array.from({ length: count }, (_, index) => String(min + index))
}

/** Draws a value for each name that isn't in `stored` yet, avoiding the values of the other names in its pool. */
export function drawValues(pools: readonly DrawPool[], seed: number, stored: DrawnValues = new Map()): DrawnValues {
  const newPairs = pools.flatMap(({ names, values }) => {
    const takenValues = names.map((name) => stored.get(name))
    const freeValues = shuffle(values, seed, names.join()).filter((value) => !takenValues.includes(value))
    return names.filter((name) => !stored.has(name)).map((name, index) => [name, freeValues[index]!] as const)
  })
  return new Map([...stored, ...newPairs])
}

/**
 * Returns a set of draws in which every name gets each of its values at least once. Validating all of them finds
 * mistakes before a student runs into one.
 *
 * Each draw shifts the values by one place, so `from, to: [a, b, c]` gives (a, b), (b, c) and (c, a).
 */
export function listCoveringDraws(pools: readonly DrawPool[]): DrawnValues[] {
  const drawCount = Math.max(1, ...pools.map(({ values }) => values.length))
  return Array.from({ length: drawCount }, (_, offset) => {
    const pairs = pools.flatMap(({ names, values }) =>
      names.map((name, index) => [name, values[(offset + index) % values.length]!] as const),
    )
    return new Map(pairs)
  })
}

/** Replaces each `${name}` in the strings and keys of parsed YAML. Unknown names are left as they are. */
export function fillPlaceholders(data: unknown, drawn: DrawnValues): unknown {
  if (typeof data === 'string') return data.replace(placeholder, (match, name: string) => drawn.get(name) ?? match)
  if (Array.isArray(data)) return data.map((item) => fillPlaceholders(item, drawn))
  if (!isMap(data)) return data

  return Object.fromEntries(
    Object.entries(data).map(([key, value]) => [fillPlaceholders(key, drawn), fillPlaceholders(value, drawn)]),
  )
}

/**
 * Lists the placeholders in parsed YAML, with their paths. Markdown code is skipped, because it may use `${…}` as shell
 * syntax, unless it's a `/pve` command.
 */
export function listPlaceholders(data: unknown, path: Path = []): { name: string; path: Path }[] {
  if (typeof data === 'string') {
    const withoutCode = data.replace(/```[\s\S]*?```|`(?:[^`\n]+)`/g, (code) => (code.startsWith('`/pve ') ? code : ''))
    return [...withoutCode.matchAll(placeholder)].map(([, name]) => ({ name: name!, path }))
  }
  if (Array.isArray(data)) return data.flatMap((item, index) => listPlaceholders(item, [...path, index]))
  if (!isMap(data)) return []

  return Object.entries(data).flatMap(([key, value]) => [
    ...listPlaceholders(key, [...path, key]),
    ...listPlaceholders(value, [...path, key]),
  ])
}
