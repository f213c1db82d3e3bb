/**
 * The building blocks for all schemas that parse Proxmox's responses.
 *
 * Proxmox is written in Perl, and its JSON is loosely typed: the same key can be `3` in one response and `"3"` in the
 * next, booleans are 0 and 1, a list can be a single string, and a missing value is either omitted or `null`. `Flag`,
 * `Num`, `Text` and `ListText` accept all these forms and each produce a single type. For example,
 * `{ "template": "1", "tags": "a;b" }` parses to `true` and `['a', 'b']`.
 */
import { z } from 'zod'
import { BadReply } from '../errors/errors.ts'
import type { ApiReply } from './reply.ts'
import { inStableOrder } from './stable-order.ts'

/**
 * Sorts a response's data into a stable order and parses it with `schema`. Unknown keys are ignored, and `null` is
 * treated as a missing key.
 * @throws BadReply with the path of the invalid field, but none of its content
 */
export function parseReply<T>(schema: z.ZodType<T>, reply: ApiReply, data: unknown = reply.data): T {
  const parsed = schema.safeParse(removeNulls(inStableOrder(reply, data)))
  if (parsed.success) return parsed.data
  const issue = findDeepestIssue(parsed.error.issues[0] as z.core.$ZodIssue)
  throw new BadReply(reply, issue.message, ['data', ...issue.path].join('.'))
}

/**
 * Recursively deletes keys whose value is `null`, in place. Proxmox may omit an empty key in one response and send
 * `null` in the next, and this way no schema has to allow for both.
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

// Returns the most informative issue. If no branch of a union matches, that is the one with the longest path.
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

/** A Proxmox boolean: 0 or 1, as a number or string. An empty string (Perl's false) or a missing key is false. */
export const Flag = RawFlag.transform((value) => value === true || Number(value ?? 0) === 1)

/** Like `Flag`, but a missing key is true. */
export const FlagOn = RawFlag.transform((value) => value === undefined || value === true || Number(value) === 1)

/** A number or a numeric string. Proxmox may send either for the same key. */
export const Num = z.union([
  z.number(),
  z
    .string()
    .regex(/^-?\d+(\.\d+)?$/, 'expected a number')
    .transform(Number),
])

/** A string. Also accepts a number, because Perl sometimes drops the quotes. */
export const Text = z.union([z.string(), z.number().transform(String)])

/** A list that Proxmox sends as one string, separated by commas, semicolons or spaces. */
export const ListText = z
  .string()
  .default('')
  .transform((text) => text.split(/[,; ]+/).filter((part) => part !== ''))

/**
 * Builds a schema that picks the rows of the given `types` from a mixed list. Rows of other types, such as those added
 * by a later Proxmox version, are skipped. An invalid row of a wanted type fails the whole list.
 */
export function rowsOf<T>(types: readonly string[], row: z.ZodType<T>): z.ZodType<T[]> {
  return z.array(z.unknown()).transform((rows, context) =>
    rows.flatMap((value, index) => {
      // Check the type without a schema, for speed: a list can have 10,000 rows and is scanned once per row schema.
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

/** Builds a schema that splits one mixed list into named lists, by running each of `schemas` on all the rows. */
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

/** Returns a copy of the object without the keys whose value is `undefined`. */
export function omitUndefined<T extends object>(row: T): Present<T> {
  const defined: Record<string, unknown> = {}
  for (const key in row) if (row[key] !== undefined) defined[key] = row[key]
  return defined as Present<T>
}

/** `T`, with every key that may be `undefined` turned into an optional key. */
type Present<T> = { [K in keyof T as undefined extends T[K] ? never : K]: T[K] } & {
  [K in keyof T as undefined extends T[K] ? K : never]?: Exclude<T[K], undefined>
}
