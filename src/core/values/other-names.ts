/**
 * Lets an argument be typed under other names. For example, Proxmox VE 9 calls a group's `restricted` setting `strict`,
 * and earlier versions have `nofailback` instead of `failback`.
 *
 * Only the main name is in a command's schema, so plans, forms, completion and hints know a single name.
 */
import type { z } from 'zod'
import { parseBoolean } from './boolean.ts'

/** What each other name means. `opposite` is for a boolean whose value has to be inverted. */
type Meanings = Readonly<Record<string, 'same' | 'opposite'>>

export interface OtherName {
  name: string
  mainName: string
  meaning: Meanings[string]
}

const meaningsBySchema = new WeakMap<z.ZodType, Meanings>()

/** Declares an argument's other names. Pass the outermost schema, after `.optional()`. */
export function withOtherNames<S extends z.ZodType>(schema: S, meanings: Meanings): S {
  meaningsBySchema.set(schema, meanings)
  return schema
}

export const listOtherArgumentNames = ({ shape }: z.ZodObject): OtherName[] =>
  Object.entries<z.ZodType>(shape).flatMap(([mainName, schema]) =>
    Object.entries(meaningsBySchema.get(schema) ?? {}).map(([name, meaning]) => ({ name, mainName, meaning })),
  )

/** Returns the argument texts under their main names, in the same order. If both names are there, the main one wins. */
export function toMainNames(values: Readonly<Record<string, string>>, args: z.ZodObject): Record<string, string> {
  const otherNames = listOtherArgumentNames(args)
  const entries = Object.entries(values).flatMap(([typedName, text]): [string, string][] => {
    const other = otherNames.find(({ name }) => name === typedName)
    if (!other) return [[typedName, text]]
    if (other.mainName in values) return []
    return [[other.mainName, other.meaning === 'opposite' ? invert(text) : text]]
  })
  return Object.fromEntries(entries)
}

/** Inverts a typed boolean. Any other text is returned unchanged, so that validation reports it. */
function invert(text: string): string {
  const value = parseBoolean(text)
  return value === undefined ? text : String(!value)
}
