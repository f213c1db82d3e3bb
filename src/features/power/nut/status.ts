/** Decides what the variables of a UPS mean. What is contradictory or absurd is unknown, so that it shuts nothing down. */
import type { UpsReading, UpsStatus } from '../power.ts'

/** Drivers report huge numbers where a device has no estimate. */
const longestRuntimeSeconds = 7 * 86_400

export function interpretVariables(variables: ReadonlyMap<string, string>): UpsReading {
  const reading = interpretStatus(new Set(variables.get('ups.status')?.toUpperCase().split(/\s+/)))
  if (reading.state !== 'read') return reading

  const chargePercent = parseMeasure(variables.get('battery.charge'), 100)
  if (chargePercent !== undefined) reading.chargePercent = chargePercent

  // A battery that is really at its end is also low. Without that word, 0 comes from a device that does not measure.
  const runtimeSeconds = parseMeasure(variables.get('battery.runtime'), longestRuntimeSeconds)
  const isPlaceholder = runtimeSeconds === 0 && !reading.isBatteryLow
  if (runtimeSeconds !== undefined && !isPlaceholder) reading.runtimeSeconds = runtimeSeconds

  return reading
}

/** NUT demands that clients accept words which they do not know. */
function interpretStatus(words: ReadonlySet<string>): UpsReading {
  // After a forced shutdown the UPS cuts its output, even if the mains are back by then.
  if (words.has('FSD')) return { state: 'read', source: 'battery', isBatteryLow: true, isForcedShutdown: true }
  if (words.has('OFF')) return { state: 'unknown', fault: 'switched-off' }
  // The server says this until the driver has sent its first data.
  if (words.has('WAIT')) return { state: 'unknown', fault: 'stale' }

  const source = findSource(words)
  if (source === undefined) return { state: 'unknown', fault: 'unreadable' }
  return { state: 'read', source, isBatteryLow: words.has('LB') }
}

function findSource(words: ReadonlySet<string>): UpsStatus['source'] | undefined {
  if (words.has('CAL')) return 'calibration'
  if (words.has('OL') === words.has('OB')) return undefined
  return words.has('OB') ? 'battery' : 'mains'
}

/** Drivers write `100`, `100.0` or `095`. */
function parseMeasure(text: string | undefined, most: number): number | undefined {
  if (text === undefined || !/^\d+(?:\.\d+)?$/.test(text.trim())) return undefined

  const measure = Math.round(Number(text))
  return measure <= most ? measure : undefined
}
