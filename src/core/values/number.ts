/** `1.000` is one in English and a thousand in Spanish, and `1,000` the other way round. */
export const findAmbiguousNumber = (text: string): string | undefined =>
  /(?<![\d.,])[1-9]\d{0,2}[.,]\d{3}(?![\d.,])/.exec(text)?.[0]

/** A number with a decimal point or comma. NaN for anything else, and for an ambiguous one. */
export function parseDecimal(text: string): number {
  if (!/^\d{1,9}(?:[.,]\d{1,3})?$/.test(text) || findAmbiguousNumber(text)) return Number.NaN
  return Number(text.replace(',', '.'))
}
