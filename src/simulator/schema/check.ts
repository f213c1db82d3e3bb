/**
 * Validates request parameters against Proxmox's API schema, for the simulator. Proxmox declares each call's parameters
 * in a dialect of JSON Schema, and responds with a 400 that has a message for each invalid parameter. The messages here
 * are Proxmox's own, including Perl's names for types.
 *
 * A parameter's schema is called its "facts" in this code. The dialect has three additions to JSON Schema:
 * - An indexed parameter such as `scsi[n]` stands for `scsi0`, `scsi1` and so on.
 * - A "property string" such as `virtio,bridge=vmbr0` has a schema for its own keys.
 * - A parameter can have variants, and the value of another parameter selects which one applies.
 */
import type { Keys, ParamFacts } from './facts.ts'
import { formatError } from './formats.ts'
import { parsePropertyString } from './property-string.ts'

/**
 * The error message for each parameter. Proxmox joins several errors for the same name with a literal backslash and
 * `n`, not a newline.
 */
export type ParamErrors = Map<string, string>

interface Scope {
  /** The prefix for names in errors: `net0.` inside the property string `net0`, and empty at the top level. */
  readonly prefix: string
  /** Whether unknown parameters are allowed. */
  readonly isOpen: boolean
  readonly errors: ParamErrors
}

const UNKNOWN = 'property is not defined in schema and the schema does not allow additional properties'
const MISSING = 'property is missing and it is not optional'
const NUMBER = /^[+-]?(\d+(\.\d*)?|\.\d+)([eE][+-]?\d+)?$/
const INTEGER = /^[+-]?\d+$/

/** Validates the `given` parameters against their schemas in `keys`, and adds all errors to `scope.errors`. */
export function checkKeys(keys: Keys, given: Readonly<Record<string, unknown>>, scope: Scope) {
  for (const [name, facts] of Object.entries(keys)) {
    // Only indexed parameters such as `scsi[n]` have a `lastIndex`, and those are never required.
    if (!isGiven(given, name) && facts.lastIndex === undefined) checkAbsent(name, facts, given, scope)
  }
  for (const name of Object.keys(given)) checkPresent(name, findFacts(keys, name), given, scope)
}

/** Returns a parameter's schema, or `undefined` if it has none. For `scsi3`, that is the schema of `scsi[n]`. */
export function findFacts(keys: Keys, name: string): ParamFacts | undefined {
  if (Object.hasOwn(keys, name)) return keys[name]
  const [, stem, index] = /^(.*?)(0|[1-9]\d*)$/.exec(name) ?? []
  const template = `${stem}[n]`
  const facts = Object.hasOwn(keys, template) ? keys[template] : undefined
  return facts && Number(index) <= (facts.lastIndex ?? 0) ? facts : undefined
}

/** Like `findFacts`, but if the parameter has variants, returns the one that the other parameters select. */
export function factsWith(keys: Keys, name: string, given: Readonly<Record<string, unknown>>): ParamFacts | undefined {
  const facts = findFacts(keys, name)
  return facts?.variants ? variantFor(name, facts, given)?.facts : facts
}

/** Converts a value to a string. Booleans become `1` and `0`, and objects become JSON. */
export function asText(value: unknown): string {
  if (typeof value === 'object' && value !== null) return JSON.stringify(value)
  if (typeof value === 'boolean') return value ? '1' : '0'
  return String(value ?? '')
}

/**
 * Returns the variant that the value of `typeProperty` selects, and the name that Proxmox uses for it in errors.
 * Returns `undefined` if there is no matching variant.
 */
function variantFor(name: string, { typeProperty, variants }: ParamFacts, given: Readonly<Record<string, unknown>>) {
  const type = typeProperty === undefined || !isGiven(given, typeProperty) ? undefined : asText(given[typeProperty])
  if (type === undefined || !variants || !Object.hasOwn(variants, type)) return undefined
  const facts = variants[type]
  return facts && { facts, name: `oneOf[${type}].${name}` }
}

const isGiven = (given: Readonly<Record<string, unknown>>, name: string) =>
  Object.hasOwn(given, name) && given[name] !== undefined && given[name] !== null

function checkAbsent(name: string, facts: ParamFacts, given: Readonly<Record<string, unknown>>, scope: Scope) {
  const expected = facts.variants ? variantFor(name, facts, given) : { facts, name }
  // An alias is only another spelling of a different key, so it is never required itself.
  if (expected && !expected.facts.optional && expected.facts.alias === undefined)
    addError(scope, expected.name, MISSING)
}

function checkPresent(
  name: string,
  facts: ParamFacts | undefined,
  given: Readonly<Record<string, unknown>>,
  scope: Scope,
) {
  const expected = facts?.variants ? variantFor(name, facts, given) : facts && { facts, name }
  if (!expected) {
    if (!scope.isOpen) addError(scope, name, UNKNOWN)
    return
  }
  if (isGiven(given, name)) checkValue(scope.prefix + expected.name, expected.facts, given[name], scope.errors)
  const { requires } = expected.facts
  if (requires !== undefined && !isGiven(given, requires)) {
    addError(scope, requires, `missing property required by '${scope.prefix}${name}'`)
  }
}

function addError({ prefix, errors }: Pick<Scope, 'prefix' | 'errors'>, name: string, text: string) {
  const earlier = errors.get(prefix + name)
  errors.set(prefix + name, earlier === undefined ? text : `${earlier}\\n${text}`)
}

function checkValue(path: string, facts: ParamFacts, value: unknown, errors: ParamErrors) {
  const wrongType = typeError(facts.type, value)
  if (wrongType !== undefined) return addError({ prefix: '', errors }, path, wrongType)
  if (Array.isArray(value)) {
    const { items } = facts
    if (!items) return
    for (const [index, item] of value.entries()) checkValue(`${path}[${index}]`, items, item, errors)
    return
  }
  // The remaining checks only apply to strings and numbers.
  if (typeof value === 'object' || typeof value === 'boolean') return
  const text = String(value)
  const error = textError(path, facts, text) ?? rangeError(facts, text) ?? enumError(facts, text)
  if (error !== undefined) addError({ prefix: '', errors }, path, error)
}

function typeError(type: ParamFacts['type'], value: unknown): string | undefined {
  if (type === undefined) return undefined
  if (type === 'array') return Array.isArray(value) ? undefined : `type check ('array') failed`
  const kind = perlKind(value)
  if (type === 'object') return kind === 'HASH' ? undefined : `type check ('object') failed`
  if (kind !== undefined) {
    return type === 'boolean' && typeof value === 'boolean' ? undefined : `type check ('${type}') failed - got ${kind}`
  }
  const text = String(value)
  // The empty pattern `(?:)` matches any string.
  const isValid = { string: /(?:)/, boolean: /^[01]$/, integer: INTEGER, number: NUMBER }[type].test(text)
  return isValid ? undefined : `type check ('${type}') failed - got '${text}'`
}

/** Returns Perl's name for the type of a JSON value, or `undefined` for a string or number. */
function perlKind(value: unknown): string | undefined {
  if (Array.isArray(value)) return 'ARRAY'
  if (typeof value === 'boolean') return 'JSON::PP::Boolean'
  return typeof value === 'object' && value !== null ? 'HASH' : undefined
}

function textError(path: string, facts: ParamFacts, text: string): string | undefined {
  const { format, pattern, minLength, maxLength } = facts
  const formatMessage = typeof format === 'object' ? keysError(path, format, text) : format && formatError(format, text)
  if (formatMessage) return `invalid format - ${formatMessage}`
  if (pattern && !pattern.test(text)) return 'value does not match the regex pattern'
  const length = [...text].length
  if (maxLength !== undefined && length > maxLength) return `value may only be ${maxLength} characters long`
  if (minLength !== undefined && length < minLength) return `value must be at least ${minLength} characters long`
  return undefined
}

function rangeError({ minimum, maximum }: ParamFacts, text: string): string | undefined {
  if (!NUMBER.test(text)) return undefined
  if (maximum !== undefined && Number(text) > maximum) return `value must have a maximum value of ${maximum}`
  if (minimum !== undefined && Number(text) < minimum) return `value must have a minimum value of ${minimum}`
  return undefined
}

function enumError({ enum: words }: ParamFacts, text: string): string | undefined {
  if (!words || words.includes(text)) return undefined
  return `value '${text}' does not have a value in the enumeration '${words.join(', ')}'`
}

/** Validates a property string. Returns its errors, one per line, or `undefined` if it is valid. */
function keysError(path: string, keys: Keys, text: string): string | undefined {
  const parsed = parsePropertyString(keys, text)
  if (parsed.error !== undefined) return parsed.error
  const errors: ParamErrors = new Map()
  checkKeys(keys, Object.fromEntries(parsed.values), { prefix: `${path}.`, isOpen: false, errors })
  if (errors.size === 0) return undefined
  const lines = [...errors].sort(([a], [b]) => (a < b ? -1 : 1)).map(([key, text]) => `${key}: ${text}\n`)
  return `format error\n${lines.join('')}`
}
