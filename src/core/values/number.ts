/**
 * Returns the first number in the text whose separator is ambiguous, if any. `1.000` means one in English but a
 * thousand in Spanish, and `1,000` is the reverse.
 */
export const findAmbiguousNumber = (text: string): string | undefined =>
  /(?<![\d.,])[1-9]\d{0,2}[.,]\d{3}(?![\d.,])/.exec(text)?.[0]

/** Parses a number that may have a decimal point or a decimal comma. Returns `NaN` if it is invalid or ambiguous. */
export function parseDecimal(text: string): number {
  if (!/^\d{1,9}(?:[.,]\d{1,3})?$/.test(text) || findAmbiguousNumber(text)) return Number.NaN
  return Number(text.replace(',', '.'))
}
