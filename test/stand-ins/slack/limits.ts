/**
 * The basic checks from which the fake Slack server's Block Kit validation is built. They don't throw, but add a
 * message to a `Place`, such as `blocks[0].text: is required`.
 */
import { fields, list, string } from './fields.ts'

/** A position in a payload, with the shared list in which problems are collected. */
export interface Place {
  readonly path: string
  readonly problems: string[]
}

/** Returns the place of a property or array item inside `place`. */
export function at(place: Place, key: string | number): Place {
  const step = typeof key === 'number' ? `[${key}]` : `.${key}`
  return { path: place.path + step, problems: place.problems }
}

export function report(place: Place, problem: string): void {
  place.problems.push(`${place.path}: ${problem}`)
}

/** Checks for a string of 1 to `max` characters. A missing value is allowed unless `required` is set. */
export function checkString(place: Place, value: unknown, max: number, required = false): void {
  if (value === undefined || value === null) {
    if (required) report(place, 'is required')
  } else if (typeof value !== 'string') report(place, 'must be a string')
  else if (value.length === 0) report(place, 'must not be empty')
  else if (value.length > max) report(place, `${value.length} characters, at most ${max}`)
}

export interface TextRule {
  max: number
  required?: boolean
  /** Set where Slack only accepts `plain_text`. Otherwise `mrkdwn` is allowed too. */
  plain?: boolean
}

/** Checks a text object, which has the form `{ type: 'plain_text' | 'mrkdwn', text }`. */
export function checkText(place: Place, value: unknown, rule: TextRule): void {
  if (value === undefined || value === null) {
    if (rule.required) report(place, 'is required')
    return
  }
  const object = fields(value)
  if (object.type !== 'plain_text' && object.type !== 'mrkdwn') report(place, 'must be a plain_text or mrkdwn object')
  else if (rule.plain && object.type !== 'plain_text') report(place, 'must be plain_text')
  if (object.type === 'mrkdwn' && 'emoji' in object) report(place, 'emoji belongs to plain_text only')
  checkString(at(place, 'text'), object.text, rule.max, true)
}

/** Checks for an array of `min` to `max` items. Returns the items even if their number is wrong. */
export function checkList(place: Place, value: unknown, min: number, max: number): unknown[] {
  if (!Array.isArray(value)) {
    if (min > 0 || value !== undefined) report(place, `must be a list of ${min} to ${max}`)
    return []
  }
  if (value.length < min || value.length > max) report(place, `${value.length} items, ${min} to ${max} are allowed`)
  return value
}

/** Reports items with the same `key`. Slack requires unique `block_id`s in a message and `action_id`s in a block. */
export function checkUnique(place: Place, items: unknown, key: string): void {
  const seen = new Set<string>()
  for (const item of list(items)) {
    const id = string(fields(item)[key])
    if (id && seen.has(id)) report(place, `${key} "${id}" is there twice`)
    seen.add(id)
  }
}
