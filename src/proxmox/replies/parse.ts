/**
 * The building blocks of all schemas for Proxmox's answers.
 *
 * Proxmox is written in Perl, and its JSON is loosely typed: one key can be `3` in one call and `"3"` in the next,
 * booleans are 0 and 1, a list can be one text, and a missing value is either absent or null. `Flag`, `Num`, `Text` and
 * `ListText` accept these forms and give one type each. For example, `{ "template": "1", "tags": "a;b" }` is read as
 * `true` and `['a', 'b']`.
 */
import { z } from 'zod'
import { BadReply } from '../errors/errors.ts'
import type { ApiReply } from './reply.ts'
import { inStableOrder } from './stable-order.ts'

/**
 * Parses the data of an answer in a stable order. Unknown keys are ignored, and null means the same as a missing key.
 * @throws BadReply with the path of the wrong field, and nothing of its content
 */
export function parseReply<T>(schema: z.ZodType<T>, reply: ApiReply, data: unknown = reply.data): T {
  const parsed = schema.safeParse(removeNulls(inStableOrder(reply, data)))
  if (parsed.success) return parsed.data
  const issue = findDeepestIssue(parsed.error.issues[0] as z.core.$ZodIssue)
  throw new BadReply(reply, issue.message, ['data', ...issue.path].join('.'))
}

/**
 * Proxmox leaves out a key that has no value, or sends null for it, and the same key may do either in two calls. Here
 * null keys are removed from the reply itself, so that no schema has to allow for them.
 */
function removeNulls(value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value
  if (Array.isArray(value)) {
    for (const item of value) removeNulls(item)
    return value
  }
  const fields = value as Record<string, unknown>
  for (const key in fields) {
    const field = fields[key]
    if (field === null) delete fields[key]
    else if (typeof field === 'object') removeNulls(field)
  }
  return value
}

// If none of several forms fits, the one that fits furthest shows best what is wrong.
function findDeepestIssue(
  issue: z.core.$ZodIssue,
  parentPath: PropertyKey[] = [],
): { message: string; path: string[] } {
  const path = [...parentPath, ...issue.path]
  const branches = issue.code === 'invalid_union' ? issue.errors.flat() : []
  const best = branches.toSorted((a, b) => b.path.length - a.path.length)[0]
  return best ? findDeepestIssue(best, path) : { message: issue.message, path: path.map(String) }
}

const RawFlag = z.union([z.literal([0, 1, '0', '1', '']), z.boolean()]).optional()

/** Proxmox's booleans: 0 and 1 as numbers or texts, Perl's empty text, and left out for false. */
export const Flag = RawFlag.transform((value) => value === true || Number(value ?? 0) === 1)

/** The same for a setting whose default is true. */
export const FlagOn = RawFlag.transform((value) => value === undefined || value === true || Number(value) === 1)

/** A number, or one in quotes: the same key may be sent as either in two calls. */
export const Num = z.union([
  z.number(),
  z
    .string()
    .regex(/^-?\d+(\.\d+)?$/, 'expected a number')
    .transform(Number),
])

/** A text, or a number where Perl lost the quotes. */
export const Text = z.union([z.string(), z.number().transform(String)])

/** The parts of a list that Proxmox writes as one text. */
export const ListText = z
  .string()
  .default('')
  .transform((text) => text.split(/[,; ]+/).filter((part) => part !== ''))

/**
 * The rows of some types in a list. Rows of other types, such as those of a later version, are skipped; a row of a wanted
 * type must be right.
 */
export function rowsOf<T>(types: readonly string[], row: z.ZodType<T>): z.ZodType<T[]> {
  return z.array(z.unknown()).transform((rows, context) =>
    rows.flatMap((value, index) => {
      // A schema would be slow here: a list can have 10,000 rows, and is read once for each type.
      const type = (value as { type?: unknown } | null)?.type
      if (typeof type !== 'string') {
        context.addIssue({ code: 'custom', message: 'expected a row with a type', path: [index, 'type'] })
        return []
      }
      if (!types.includes(type)) return []

      const parsed = row.safeParse(value)
      if (parsed.success) return [parsed.data]
      const { path, message } = findDeepestIssue(parsed.error.issues[0] as z.core.$ZodIssue)
      context.addIssue({ code: 'custom', message, path: [index, ...path] })
      return []
    }),
  )
}

/** Reads one list with several schemas, each of which takes the rows of its types. */
export function listsOf<T extends object>(schemas: { [K in keyof T]: z.ZodType<T[K]> }): z.ZodType<T> {
  return z.unknown().transform((rows, context) => {
    const lists = Object.entries<z.ZodType>(schemas).map(([name, schema]) => {
      const parsed = schema.safeParse(rows)
      for (const issue of parsed.error?.issues ?? []) context.addIssue(issue as never)
      return [name, parsed.data]
    })
    return Object.fromEntries(lists) as T
  })
}

/** Leaves out the keys that are undefined. */
export function omitUndefined<T extends object>(row: T): Present<T> {
  const defined: Record<string, unknown> = {}
  for (const key in row) if (row[key] !== undefined) defined[key] = row[key]
  return defined as Present<T>
}

type Present<T> = { [K in keyof T as undefined extends T[K] ? never : K]: T[K] } & {
  [K in keyof T as undefined extends T[K] ? K : never]?: Exclude<T[K], undefined>
}
