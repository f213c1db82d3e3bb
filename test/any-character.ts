/** A fast-check arbitrary for property tests that need strings of arbitrary Unicode characters. */
import * as fc from 'fast-check'

/**
 * Generates any code point except a surrogate. Pass it as the `unit` option of `fc.string`.
 *
 * The built-in unit `'binary'` has the same values, but it first builds a map of all 1.1 million, which takes seconds
 * and stays on the heap.
 */
export const anyCharacter = fc
  .nat(0x10ffff)
  .filter((code) => code < 0xd800 || code > 0xdfff)
  .map((code) => String.fromCodePoint(code), toCodePoint)

/** The reverse mapping, which lets fast-check try special strings such as `__proto__`. */
function toCodePoint(value: unknown): number {
  if (typeof value !== 'string' || [...value].length !== 1) throw new Error('not one character')
  return value.codePointAt(0)!
}
