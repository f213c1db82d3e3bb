/**
 * Parses Proxmox's property strings, which are comma-separated values such as `virtio=BC:24:11:00:00:01,bridge=vmbr0`.
 * The schema of the keys supplies their aliases, and says which key a value without `key=` belongs to.
 */
import type { Keys } from './facts.ts'

/** Either the values by key, or Proxmox's error message with its trailing newline. */
type ParsedPropertyString =
  { readonly values: ReadonlyMap<string, string>; readonly error?: undefined } | { readonly error: string }

/**
 * Splits a property string into its keys and values, without validating them against the schema.
 *
 * It resolves aliases, so `virtio=MAC` becomes `model=virtio` and `macaddr=MAC`. For boolean keys, words such as `on`
 * and `no` become `1` and `0`.
 */
export function parsePropertyString(keys: Keys, text: string): ParsedPropertyString {
  const values = new Map<string, string>()
  for (const part of text.split(',')) {
    const error = part.trim() === '' ? undefined : parsePart(keys, part, values)
    if (error !== undefined) return { error: `${error}\n` }
  }
  return { values }
}

/** Parses one comma-separated part into `values`. Returns an error message, or `undefined` on success. */
function parsePart(keys: Keys, part: string, values: Map<string, string>): string | undefined {
  if (!part.includes('=')) return parseDefault(keys, part, values)
  const equalsIndex = part.indexOf('=')
  const key = part.slice(0, equalsIndex)
  const value = part.slice(equalsIndex + 1)
  if (key === '' || value === '') return 'missing key in comma-separated list property'
  return parseKey(keys, key, value, values)
}

function parseDefault(keys: Keys, value: string, values: Map<string, string>): string | undefined {
  const key = Object.keys(keys).find((name) => keys[name]?.defaultKey)
  if (key === undefined) return 'value without key, but schema does not define a default key'
  if (values.has(key)) return duplicateKeyError(key)
  values.set(key, value)
  return undefined
}

function parseKey(keys: Keys, key: string, value: string, values: Map<string, string>): string | undefined {
  if (values.has(key)) return duplicateKeyError(key)
  const facts = Object.hasOwn(keys, key) ? keys[key] : undefined
  const { alias, keyAlias } = facts ?? {}
  // For `virtio=MAC`, `keyAlias` is `model`, which gets the value `virtio`, and `alias` is `macaddr`, which gets the
  // MAC.
  if (keyAlias !== undefined) {
    if (values.has(keyAlias)) return `key alias '${keyAlias}' is already defined`
    values.set(keyAlias, key)
  }
  const name = alias ?? key
  values.set(name, keys[name]?.type === 'boolean' ? asBoolean(value) : value)
  return undefined
}

const duplicateKeyError = (key: string) => `duplicate key in comma-separated list property: ${key}`

function asBoolean(word: string): string {
  if (/^(1|on|yes|true)$/i.test(word)) return '1'
  if (/^(0|off|no|false)$/i.test(word)) return '0'
  return word
}
