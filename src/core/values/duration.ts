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

const part = /([\d.,]+)\s*([a-z]+)\s*/gy

/** Milliseconds of `30min`, `3 días`, `1,5h` or `1 h 30 min`. A number without a unit is no duration. */
export function parseDurationMs(text: string): number | undefined {
  const written = normalizeWord(text.trim())
  if (written === '' || written.replace(part, '') !== '') return undefined
  let totalMs = 0
  let previousUnitMs = Number.POSITIVE_INFINITY
  for (const [, number = '', name = ''] of written.matchAll(part)) {
    const unit = units.find(({ names }) => names.test(name))
    // Units must get smaller: the m of `1m 2d` would be a month.
    if (!unit || unit.ms >= previousUnitMs) return undefined
    totalMs += parseDecimal(number) * unit.ms
    previousUnitMs = unit.ms
  }
  return Number.isNaN(totalMs) ? undefined : Math.round(totalMs)
}
