/**
 * Forecasts when a storage will be full, based on the usage history that Proxmox keeps.
 *
 * We fit a straight line through the last two weeks of samples. For example, a storage with 100 GiB free that has been
 * growing by 5 GiB a day will be full in 20 days. With less than two days of history, we make no forecast.
 */
import { defineTexts, interpolate, type Locale } from '../../core/language.ts'
import { formatDay } from '../../core/time.ts'
import { formatSize } from '../../core/values/args.ts'
import type { CallOptions } from '../../proxmox/http/call-options.ts'
import type { Proxmox } from '../../proxmox/port.ts'
import type { StorageSample } from '../../proxmox/replies/storage.ts'

/** When a storage will be full at its recent growth rate. `steady` means that it won't fill up within a year. */
export type Forecast =
  | { kind: 'fills'; fullAtMs: number; daysLeft: number; bytesPerDay: number }
  | { kind: 'full' | 'steady' }
  | { kind: 'unknown'; reason: 'short-history' | 'unreadable' }

const daySeconds = 86_400
/** How much history we use. Two weeks smooths out backups that are written and pruned on a weekly cycle. */
const windowSeconds = 14 * daySeconds
/** How much history we need. A shorter one would mistake the installation of the first guests for a trend. */
const minHistorySeconds = 2 * daySeconds
const horizonDays = 365

/** Fetches a storage's history in one request and returns its forecast. For shared storage, any online node works. */
export async function readForecast(
  proxmox: Pick<Proxmox, 'storageHistory'>,
  { node, storage }: { node: string; storage: string },
  options: CallOptions = {},
): Promise<Forecast> {
  try {
    return forecastFrom(await proxmox.storageHistory(node, storage, options))
  } catch {
    return { kind: 'unknown', reason: 'unreadable' }
  }
}

/** Computes the forecast from usage samples, which must be sorted oldest first. */
export function forecastFrom(history: readonly StorageSample[]): Forecast {
  const newest = history.at(-1)
  if (!newest) return { kind: 'unknown', reason: 'short-history' }
  if (newest.usedBytes >= newest.totalBytes) return { kind: 'full' }

  const samples = history.filter(({ atSeconds }) => newest.atSeconds - atSeconds <= windowSeconds)
  const historySeconds = newest.atSeconds - samples[0]!.atSeconds
  if (historySeconds < minHistorySeconds) return { kind: 'unknown', reason: 'short-history' }

  const bytesPerDay = fitBytesPerSecond(samples) * daySeconds
  const daysLeft = (newest.totalBytes - newest.usedBytes) / bytesPerDay
  if (bytesPerDay <= 0 || daysLeft > horizonDays) return { kind: 'steady' }

  const fullAtMs = Math.round(newest.atSeconds + daysLeft * daySeconds) * 1000
  return { kind: 'fills', fullAtMs, daysLeft, bytesPerDay }
}

/** Returns the slope of the least-squares line through the samples. */
function fitBytesPerSecond(samples: readonly StorageSample[]): number {
  const mean = (term: (sample: StorageSample) => number): number =>
    samples.reduce((sum, sample) => sum + term(sample), 0) / samples.length

  const meanSeconds = mean(({ atSeconds }) => atSeconds)
  const meanBytes = mean(({ usedBytes }) => usedBytes)
  const covariance = mean(({ atSeconds, usedBytes }) => (atSeconds - meanSeconds) * (usedBytes - meanBytes))
  const variance = mean(({ atSeconds }) => (atSeconds - meanSeconds) ** 2)
  return covariance / variance
}

const texts = defineTexts({
  en: {
    fills: 'full around {day} if it keeps growing by {size} a day',
    full: 'full',
    steady: 'not full within a year at its present growth',
    'short-history': 'no forecast yet: that needs 2 days of statistics',
    unreadable: 'no forecast: its statistics cannot be read',
  },
  es: {
    fills: 'se llena hacia el {day} si sigue creciendo {size} por día',
    full: 'lleno',
    steady: 'al ritmo actual no se llena en un año',
    'short-history': 'aún sin pronóstico: hacen falta 2 días de estadísticas',
    unreadable: 'sin pronóstico: no se pueden leer sus estadísticas',
  },
})

/** Formats the forecast as a sentence fragment that can follow the storage's name or usage. */
export function describeForecast(forecast: Forecast, locale: Locale): string {
  const strings = texts[locale.language]
  if (forecast.kind === 'unknown') return strings[forecast.reason]
  if (forecast.kind !== 'fills') return strings[forecast.kind]
  return interpolate(strings.fills, {
    day: formatDay(forecast.fullAtMs, locale),
    size: formatSize(Math.round(forecast.bytesPerDay)),
  })
}
