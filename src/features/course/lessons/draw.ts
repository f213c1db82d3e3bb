/**
 * Draws the values of a lesson's challenge for each student, and fills them into the placeholders `${name}` of the
 * lesson file.
 *
 * With `from, to: [pve1, pve2, pve3]`, "Migrate it from ${from} to ${to}" gives each student two different nodes, so
 * that they cannot simply copy each other's commands. The values follow from the student's seed. They are stored
 * with the challenge, so that they stay the same after a reset and after the teacher has edited a list.
 */
import { z } from 'zod'
import type { Path } from '../../../config/faults.ts'
import { isMap } from '../../../config/shorthands.ts'
import { shuffle } from '../seeded.ts'
import { refuse } from './values.ts'

/** Each name gets another one of the values. */
export interface DrawPool {
  names: string[]
  values: string[]
}

export type DrawnValues = ReadonlyMap<string, string>

const maxPools = 20
const maxValues = 100
const maxValueLength = 100
const placeholder = /\$\{([^{}\n]*)\}/g

/** `shop: [blog, wiki]`, `cores: 2..6`, or `from, to: [pve1, pve2, pve3]`. */
export const drawSchema: z.ZodType<DrawPool[]> = z.record(z.string(), z.unknown()).transform((entries, context) => {
  if (Object.keys(entries).length > maxPools) return refuse(context, 'too-many', { limit: maxPools })

  return Object.entries(entries).map(([key, written]) => {
    const names = key.split(',').map((name) => name.trim())
    if (!names.every((name) => /^[\p{L}\d_-]+$/u.test(name))) return refuse(context, 'draw-name', {}, [key])

    const values = listValues(written)
    const areUsable =
      values.length >= names.length && values.length <= maxValues && new Set(values).size === values.length
    return areUsable
      ? { names, values }
      : refuse(context, 'draw-values', { count: names.length, limit: maxValues }, [key])
  })
})

/** Anything but a range or a list of short words has no values. */
function listValues(written: unknown): string[] {
  if (Array.isArray(written)) {
    const areWords = written.every((value) => typeof value !== 'object' && String(value).length <= maxValueLength)
    return areWords ? written.map(String) : []
  }

  const range = /^(\d{1,9}) ?\.\. ?(\d{1,9})$/.exec(String(written))
  if (!range) return []

  const min = Number(range[1])
  const count = Math.min(Number(range[2]) - min + 1, maxValues + 1)
  return Array.from({ length: count }, (_, index) => String(min + index))
}

/** Only the names that `stored` lacks are drawn, and they get no value that another name of their pool has. */
export function drawValues(pools: readonly DrawPool[], seed: number, stored: DrawnValues = new Map()): DrawnValues {
  const newPairs = pools.flatMap(({ names, values }) => {
    const takenValues = names.map((name) => stored.get(name))
    const freeValues = shuffle(values, seed, names.join()).filter((value) => !takenValues.includes(value))
    return names.filter((name) => !stored.has(name)).map((name, index) => [name, freeValues[index]!] as const)
  })
  return new Map([...stored, ...newPairs])
}

/** Lists draws in which each name gets each of its values at least once, so that no student meets a fault first. */
export function listCoveringDraws(pools: readonly DrawPool[]): DrawnValues[] {
  const drawCount = Math.max(1, ...pools.map(({ values }) => values.length))
  return Array.from({ length: drawCount }, (_, offset) => {
    const pairs = pools.flatMap(({ names, values }) =>
      names.map((name, index) => [name, values[(offset + index) % values.length]!] as const),
    )
    return new Map(pairs)
  })
}

/** Replaces each `${name}` in the texts and keys of YAML data. A name that was not drawn stays as it is. */
export function fillPlaceholders(data: unknown, drawn: DrawnValues): unknown {
  if (typeof data === 'string') return data.replace(placeholder, (match, name: string) => drawn.get(name) ?? match)
  if (Array.isArray(data)) return data.map((item) => fillPlaceholders(item, drawn))
  if (!isMap(data)) return data

  return Object.fromEntries(
    Object.entries(data).map(([key, value]) => [fillPlaceholders(key, drawn), fillPlaceholders(value, drawn)]),
  )
}

/** Lists the placeholders in YAML data. Code in a text may have `${…}` for a shell, so only commands for Quorum count there. */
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
