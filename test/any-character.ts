import fc from 'fast-check'

/**
 * Any code point but a surrogate, as the unit of `fc.string`. The built-in unit 'binary' has the same values, but first builds
 * a map of all 1.1 million, which takes seconds and stays in the heap. The reverse mapping lets fast-check try `__proto__` and the like.
 */
export const anyCharacter = fc
  .nat(0x10ffff)
  .filter((code) => code < 0xd800 || code > 0xdfff)
  .map((code) => String.fromCodePoint(code), toCodePoint)

function toCodePoint(value: unknown): number {
  if (typeof value !== 'string' || [...value].length !== 1) throw new Error('not one character')
  return value.codePointAt(0)!
}
