/**
 * Hides `${NAME}` references from the YAML parser. In `{ secret: ${TOKEN} }`, the reference's braces would be parsed as
 * YAML syntax, so users would have to quote every reference. Each character is replaced by exactly one other, which
 * keeps the column numbers in error messages correct.
 */

/** The start of Unicode's private use area, whose characters mean nothing to YAML. */
const privateUseStart = 0xe000

/** Replaces the ASCII characters of each `${…}` with private-use characters. `unmask` reverses this. */
export const mask = (text: string): string =>
  text.replace(/\$\{[^{}"\n]*\}/g, (reference) =>
    reference.replace(/[\x20-\x7e]/g, (char) => String.fromCharCode(privateUseStart + char.charCodeAt(0))),
  )

export const unmask = (text: string): string =>
  text.replace(/[\ue020-\ue07e]/g, (char) => String.fromCharCode(char.charCodeAt(0) - privateUseStart))
