/** Parses and formats memory and disk sizes such as `8G`. As in Proxmox, units are powers of 1024. */
import { parseDecimal } from './number.ts'

const sizePattern = /^([\d.,]+)\s*([KMGTP](?:i?B|i)?|(?:kilo|mega|giga?|tera|peta)(?:byte)?s?)?$/i
const maxBytes = 1000 * 1024 ** 5

/**
 * Parses a size such as `12G`, `1,5T`, `4 GiB` or `4 gigas` into bytes. Returns `undefined` if the size is invalid or
 * out of range.
 * @param bare The unit to assume for a number without one.
 */
export function parseSize(text: string, bare: 'M' | 'G'): number | undefined {
  const [, number = '', unit = bare] = sizePattern.exec(text.trim()) ?? []
  // `K` is 1024 to the power of 1, `M` to the power of 2, and so on.
  const exponent = 'KMGTP'.indexOf(unit[0]!.toUpperCase()) + 1
  const bytes = parseDecimal(number) * 1024 ** exponent
  return bytes > 0 && bytes < maxBytes ? Math.round(bytes) : undefined
}

/** Rounds to whole MiB and formats the size in the largest unit that needs no fraction, such as `8G` or `1536M`. */
export function writeSize(bytes: number): string {
  const megabytes = Math.round(bytes / 1024 ** 2)
  if (megabytes % 1024 ** 2 === 0 && megabytes > 0) return `${megabytes / 1024 ** 2}T`
  return megabytes % 1024 === 0 ? `${megabytes / 1024}G` : `${megabytes}M`
}
