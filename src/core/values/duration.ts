/** Parses durations that users type in English or Spanish. */
import { normalizeWord } from '../normalize-word.ts'
import { parseDecimal } from './number.ts'

const units: readonly { names: RegExp; ms: number }[] = [
  { names: /^(?:ms|milliseconds?|milisegundos?)$/, ms: 1 },
  { names: /^(?:s|se[cg]s?|seconds?|segundos?)$/, ms: 1000 },
  { names: /^(?:m|mins?|minutes?|minutos?)$/, ms: 60_000 },
  { names: /^(?:hr?s?|hours?|horas?)$/, ms: 3_600_000 },
  { names: /^(?:d|days?|dias?)$/, ms: 86_400_000 },
  { names: /^(?:w|wks?|weeks?|sem|semanas?)$/, ms: 604_800_000 },
]

/**
 * Matches one number with its unit, such as `30 min`. The sticky flag makes each match start where the last one ended.
 */
const partPattern = /([\d.,]+)\s*([a-z]+)\s*/gy

/**
 * Parses a duration such as `30min`, `3 días`, `1,5h` or `1 h 30 min` into milliseconds. Returns `undefined` for
 * invalid input, including a number without a unit.
 */
export function parseDurationMs(text: string): number | undefined {
  const normalized = normalizeWord(text.trim())
  // The text must consist of nothing but such parts.
  if (normalized === '' || normalized.replace(partPattern, '') !== '') return undefined
  let totalMs = 0
  let previousUnitMs = Number.POSITIVE_INFINITY
  for (const [, number = '', name = ''] of normalized.matchAll(partPattern)) {
    const unit = units.find(({ names }) => names.test(name))
    // Require units in descending order. In `1m 2d`, the `m` would mean a month rather than a minute.
    if (!unit || unit.ms >= previousUnitMs) return undefined
    totalMs += parseDecimal(number) * unit.ms
    previousUnitMs = unit.ms
  }
  return Number.isNaN(totalMs) ? undefined : Math.round(totalMs)
}
