/** The values that a challenge draws for each student, and their places `${name}` in the file. */
import { z } from 'zod'
import type { Path } from '../../../config/faults.ts'
import { shuffle } from '../seeded.ts'
import { isMap, refuse } from './values.ts'

/** Each name gets another one of the values. */
export interface DrawPool {
  names: string[]
  values: string[]
}

export type Drawn = ReadonlyMap<string, string>

const maxLots = 20
const maxValues = 100
const maxValueLength = 100
const place = /\$\{([^{}\n]*)\}/g

/** `shop: [blog, wiki]`, `cores: 2..6`, or `from, to: [pve1, pve2, pve3]`. */
export const drawSchema: z.ZodType<DrawPool[]> = z.record(z.string(), z.unknown()).transform((entries, context) => {
  if (Object.keys(entries).length > maxLots) return refuse(context, 'too-many', { limit: maxLots })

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

  const least = Number(range[1])
  const count = Math.min(Number(range[2]) - least + 1, maxValues + 1)
  return Array.from({ length: count }, (_, index) => String(least + index))
}

export function drawValues(lots: readonly DrawPool[], seed: number): Drawn {
  return new Map(
    lots.flatMap(({ names, values }) => {
      const shuffled = shuffle(values, seed, names.join())
      return names.map((name, index) => [name, shuffled[index]!] as const)
    }),
  )
}

/** Lists draws in which each name gets each of its values at least once, so that no student meets a fault first. */
export function listCoveringDraws(lots: readonly DrawPool[]): Drawn[] {
  const drawCount = Math.max(1, ...lots.map(({ values }) => values.length))
  return Array.from({ length: drawCount }, (_, turn) => {
    const pairs = lots.flatMap(({ names, values }) =>
      names.map((name, index) => [name, values[(turn + index) % values.length]!] as const),
    )
    return new Map(pairs)
  })
}

/** Replaces each `${name}` in the texts and keys of YAML data. A name that was not drawn stays as it is. */
export function fillPlaces(data: unknown, drawn: Drawn): unknown {
  if (typeof data === 'string') return data.replace(place, (whole, name: string) => drawn.get(name) ?? whole)
  if (Array.isArray(data)) return data.map((item) => fillPlaces(item, drawn))
  if (!isMap(data)) return data

  return Object.fromEntries(
    Object.entries(data).map(([key, value]) => [fillPlaces(key, drawn), fillPlaces(value, drawn)]),
  )
}

/** Lists the places in YAML data. Code in a text may have `${…}` for a shell, so only commands for Quorum count there. */
export function listPlaces(data: unknown, path: Path = []): { name: string; path: Path }[] {
  if (typeof data === 'string') {
    const withoutCode = data.replace(/```[\s\S]*?```|`(?:[^`\n]+)`/g, (code) => (code.startsWith('`/pve ') ? code : ''))
    return [...withoutCode.matchAll(place)].map(([, name]) => ({ name: name!, path }))
  }
  if (Array.isArray(data)) return data.flatMap((item, index) => listPlaces(item, [...path, index]))
  if (!isMap(data)) return []

  return Object.entries(data).flatMap(([key, value]) => [
    ...listPlaces(key, [...path, key]),
    ...listPlaces(value, [...path, key]),
  ])
}
