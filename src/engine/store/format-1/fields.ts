/** Helpers that reshape stored JSON objects in a migration, without a full type for each old shape. */
import { z } from 'zod'

export type Fields = Record<string, unknown>

const anyObject = z.looseObject({})

/** @throws ZodError unless the value is an object */
export const parseFields = (value: unknown): Fields => anyObject.parse(value)

/** A copy in which the fields in `newNames` have their new names. All others stay. */
export const rename = (value: unknown, newNames: Readonly<Record<string, string>>): Fields =>
  Object.fromEntries(Object.entries(parseFields(value)).map(([name, field]) => [newNames[name] ?? name, field]))

export const mapValues = (value: unknown, convert: (field: unknown) => unknown): Fields =>
  Object.fromEntries(Object.entries(parseFields(value)).map(([name, field]) => [name, convert(field)]))
