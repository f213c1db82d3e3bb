/**
 * Hides `${NAME}` references from the YAML parser. Inside `{ secret: ${TOKEN} }` their braces would be syntax, and
 * people would have to quote every reference. Each character is replaced by exactly one other, so errors keep their
 * columns.
 */

const privateUseStart = 0xe000

/** Replaces the characters of `${…}` by private-use ones, so that YAML does not read them and columns stay the same. */
export const mask = (text: string): string =>
  text.replace(/\$\{[^{}"\n]*\}/g, (reference) =>
    reference.replace(/[\x20-\x7e]/g, (char) => String.fromCharCode(privateUseStart + char.charCodeAt(0))),
  )

export const unmask = (text: string): string =>
  text.replace(/[\ue020-\ue07e]/g, (char) => String.fromCharCode(char.charCodeAt(0) - privateUseStart))
