/** Helpers for reshaping stored JSON objects in a migration, without needing a full type for each old shape. */
import { z } from 'zod'

export type Fields = Record<string, unknown>

const anyObject = z.looseObject({})

/** Returns the value as `Fields`. Throws a `ZodError` if it isn't an object. */
export const parseFields = (value: unknown): Fields => anyObject.parse(value)

/** Returns a copy with its fields renamed according to `newNames` (old name to new name). Other fields are kept. */
export const rename = (value: unknown, newNames: Readonly<Record<string, string>>): Fields =>
  Object.fromEntries(Object.entries(parseFields(value)).map(([name, field]) => [newNames[name] ?? name, field]))

export const mapValues = (value: unknown, convert: (field: unknown) => unknown): Fields =>
  Object.fromEntries(Object.entries(parseFields(value)).map(([name, field]) => [name, convert(field)]))
