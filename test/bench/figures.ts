/** The result of one benchmark measurement, together with a baseline from the same run on the same machine. */
export interface Figure {
  name: string
  /** Describes what was measured: from which moment to which, and on what setup. */
  what: string
  unit: 'ms' | 'kB' | 'MB' | 'messages' | 'requests' | 'requests a second' | 'pages' | 'guests' | 'seconds'
  samples: number
  measured: Record<string, number>
  /** The baseline, which is usually a lower bound such as the same requests sent without Quorum. */
  floor?: Record<string, number>
  target: string
  /** Whether `target` was met. */
  holds: boolean
  details?: Record<string, unknown>
}

export type Percentiles = { p50: number; p95: number; p99: number }

/** Returns the nearest-rank percentile: the smallest sample that at least `percent` percent of samples don't exceed. */
export function percentile(samples: readonly number[], percent: number): number {
  const sorted = [...samples].sort((a, b) => a - b)
  const value = sorted[Math.max(0, Math.ceil((percent / 100) * sorted.length) - 1)]
  if (value === undefined) throw new RangeError('nothing was measured')
  return round(value)
}

export const median = (samples: readonly number[]) => percentile(samples, 50)

export const percentiles = (samples: readonly number[]): Percentiles => ({
  p50: percentile(samples, 50),
  p95: percentile(samples, 95),
  p99: percentile(samples, 99),
})

export const round = (value: number) => Math.round(value * 100) / 100

/** Prefixes each key, as in `bullmq.p50`, so that one figure can hold several baselines. */
export const named = (prefix: string, values: Record<string, number>) =>
  Object.fromEntries(Object.entries(values).map(([key, value]) => [`${prefix}.${key}`, value]))
