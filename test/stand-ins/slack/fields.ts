/**
 * Helpers for reading received JSON without trusting its shape. Each returns an empty value if its input has the wrong
 * type, so `string(fields(body.view).callback_id)` never throws.
 */

export type Fields = Record<string, unknown>

export interface Block extends Fields {
  type: string
  block_id?: string
}

/** Returns the value if it is an object other than an array, and `{}` otherwise. */
export function fields(value: unknown): Fields {
  return value !== null && typeof value === 'object' && !Array.isArray(value) ? (value as Fields) : {}
}

export function list(value: unknown): unknown[] {
  return Array.isArray(value) ? value : []
}

export function string(value: unknown): string {
  return typeof value === 'string' ? value : ''
}

/** Returns the items of a list that look like blocks, which means objects with a string `type`. */
export function blockList(value: unknown): Block[] {
  return list(value)
    .map(fields)
    .filter((block): block is Block => typeof block.type === 'string')
}

/**
 * Returns every `text` string in these blocks, in order. `tables: false` skips tables, which Slack counts separately.
 */
export function textsIn(value: unknown, options: { tables?: boolean } = {}): string[] {
  if (Array.isArray(value)) return value.flatMap((item) => textsIn(item, options))
  const object = fields(value)
  if (options.tables === false && string(object.type).endsWith('table')) return []
  return Object.entries(object).flatMap(([key, item]) =>
    key === 'text' && typeof item === 'string' ? [item] : textsIn(item, options),
  )
}
