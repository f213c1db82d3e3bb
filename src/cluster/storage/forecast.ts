/**
 * Forecasts when a storage will be full, from the usage history that Proxmox keeps.
 *
 * A straight line is fitted through the last two weeks. For example, a storage with 100 GiB free that has grown by 5
 * GiB a day fills in 20 days. With less than two days of history there is no forecast.
 */
import { defineTexts, interpolate, type Locale } from '../../core/language.ts'
import { formatDay } from '../../core/time.ts'
import { formatSize } from '../../core/values/args.ts'
import type { CallOptions } from '../../proxmox/http/call-options.ts'
import type { Proxmox } from '../../proxmox/port.ts'
import type { StorageSample } from '../../proxmox/replies/storage.ts'

/** When a storage will be full if it keeps growing as it did lately. `steady`: not within a year. */
export type Forecast =
  | { kind: 'fills'; fullAtMs: number; daysLeft: number; bytesPerDay: number }
  | { kind: 'full' | 'steady' }
  | { kind: 'unknown'; reason: 'short-history' | 'unreadable' }

const daySeconds = 86_400
/** Two weeks even out backups that are written and pruned every week. */
const windowSeconds = 14 * daySeconds
/** A shorter history shows the first guests being installed, which is no trend. */
const minHistorySeconds = 2 * daySeconds
const horizonDays = 365

/** Forecasts one storage from Proxmox's own statistics, with one request. For a shared storage any online node will do. */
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

/** @param history oldest first */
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

/** The slope of the least-squares line through the samples. */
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

/** A part of a sentence, to follow the name or the usage of the storage. */
export function describeForecast(forecast: Forecast, locale: Locale): string {
  const strings = texts[locale.language]
  if (forecast.kind === 'unknown') return strings[forecast.reason]
  if (forecast.kind !== 'fills') return strings[forecast.kind]
  return interpolate(strings.fills, {
    day: formatDay(forecast.fullAtMs, locale),
    size: formatSize(Math.round(forecast.bytesPerDay)),
  })
}
