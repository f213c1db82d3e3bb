/**
 * Converts the variables in one reply from Network UPS Tools (NUT) into a UPS status.
 *
 * `ups.status` is a list of words, documented under "Status data" in NUT's developer guide. For example,
 * `OB DISCHRG LB` means on battery, discharging and low battery, and `OL` means on line (mains power). Devices combine
 * these words inconsistently, so we also look at the input voltage and the charge. `OL` and `OB` together count as on
 * battery.
 *
 * Whether `FSD` (forced shutdown) is a request to shut down depends on earlier readings, and is decided in `judge.ts`.
 */
import { quote } from '../../../core/observed.ts'
import type { UpsReading, UpsStatus, UpsThresholds, UpsWarning } from '../power.ts'

type Variables = ReadonlyMap<string, string>
type Sign = 'mains' | 'battery' | 'low' | 'charging' | 'discharging' | 'calibrating' | 'waiting'

/**
 * What each status word says about the power, and which warning it raises. Some drivers send `BYPASS`, `TRIM` or
 * `BOOST` instead of `OL`.
 */
const statusWords = new Map<string, { sign?: Sign; warning?: Exclude<UpsWarning['kind'], 'unfamiliar'> }>([
  ['OL', { sign: 'mains' }],
  ['OB', { sign: 'battery' }],
  ['LB', { sign: 'low' }],
  // High battery, which we ignore.
  ['HB', {}],
  ['RB', { warning: 'replace-battery' }],
  ['CHRG', { sign: 'charging' }],
  ['DISCHRG', { sign: 'discharging' }],
  ['BYPASS', { sign: 'mains', warning: 'bypass' }],
  ['CAL', { sign: 'calibrating' }],
  ['OFF', { warning: 'output-off' }],
  ['OVER', { warning: 'overload' }],
  ['TRIM', { sign: 'mains' }],
  ['BOOST', { sign: 'mains' }],
  ['FSD', { warning: 'forced-flag' }],
  ['ALARM', { warning: 'alarm' }],
  // The server reports this until the driver has sent its first data.
  ['WAIT', { sign: 'waiting' }],
  // These aren't in NUT's list. Some drivers send them for an energy-saving mode and for a self-test.
  ['ECO', {}],
  ['TEST', {}],
])

/** We ignore longer runtimes, because drivers report huge numbers if the device has no estimate. */
const maxRuntimeSeconds = 7 * 86_400
/** Below this, the input is dead. A dead line can show a few volts, and no power grid has less than 100. */
const minMainsVolts = 50
const maxMainsVolts = 1000
/** The charge that we treat as full, since a fully charged battery may stay a little below 100%. */
const fullChargePercent = 95

interface Indicators {
  words: ReadonlySet<string>
  signs: ReadonlySet<Sign | undefined>
  input: 'live' | 'dead' | 'not-measured'
  /** Whether the battery is really draining. Some models always report `DISCHRG`, so it must also have lost charge. */
  isDraining: boolean
}

/** Returns the status of the UPS, or the state `unknown` if the variables don't show where its power comes from. */
export function interpretVariables(variables: Variables): UpsReading {
  const chargePercent = parseNumber(variables.get('battery.charge'), 100)
  const indicators = collectIndicators(variables, chargePercent)
  const source = findSource(indicators)
  if (indicators.signs.has('waiting') && source !== 'battery') return { state: 'unknown', fault: 'stale' }
  if (source === undefined)
    return { state: 'unknown', fault: indicators.words.has('OFF') ? 'switched-off' : 'unreadable' }

  const status: UpsStatus = { source, isBatteryLow: indicators.signs.has('low') }
  if (chargePercent !== undefined) status.chargePercent = chargePercent

  // A runtime of 0 without the low-battery flag comes from a device that doesn't measure its runtime.
  const runtimeSeconds = parseNumber(variables.get('battery.runtime'), maxRuntimeSeconds)
  const isPlaceholder = runtimeSeconds === 0 && !status.isBatteryLow
  if (runtimeSeconds !== undefined && !isPlaceholder) status.runtimeSeconds = runtimeSeconds

  const warnings = listWarnings(indicators, source, quote(variables.get('ups.alarm') ?? ''))
  if (warnings.length > 0) status.warnings = warnings

  const thresholds = readThresholds(variables)
  if (Object.keys(thresholds).length > 0) status.thresholds = thresholds

  return { state: 'read', ...status }
}

function collectIndicators(variables: Variables, chargePercent: number | undefined): Indicators {
  const words = new Set(variables.get('ups.status')?.toUpperCase().match(/\S+/g))
  const signs = new Set([...words].map((word) => statusWords.get(word)?.sign))

  // NUT is replacing `CHRG` and `DISCHRG` with this variable.
  const charger = variables.get('battery.charger.status')
  if (charger === 'charging' || charger === 'discharging') signs.add(charger)

  const hasLostCharge = chargePercent === undefined ? signs.has('low') : chargePercent < fullChargePercent
  const isDraining = signs.has('discharging') && !signs.has('charging') && hasLostCharge
  return { words, signs, input: judgeInput(variables), isDraining }
}

function judgeInput(variables: Variables): Indicators['input'] {
  const volts = parseNumber(variables.get('input.voltage'), maxMainsVolts)
  if (volts === undefined) return 'not-measured'
  return volts < minMainsVolts ? 'dead' : 'live'
}

/** Works out where the power comes from. Returns `undefined` if the status doesn't say. */
function findSource({ words, signs, input, isDraining }: Indicators): UpsStatus['source'] | undefined {
  // A dead input plus any sign of battery use means a power cut: some CyberPower models report it as `OL DISCHRG`, and
  // mains power can fail during a calibration. But we trust a plain `OL` even at 0 V.
  const isLowWithoutMains = signs.has('low') && !signs.has('mains')
  const usesBattery = signs.has('battery') || signs.has('discharging') || signs.has('calibrating') || isLowWithoutMains
  if (usesBattery && input === 'dead') return 'battery'

  if (signs.has('calibrating')) return 'calibration'
  if (signs.has('battery') || (isDraining && input === 'not-measured')) return 'battery'
  if (signs.has('mains')) return 'mains'

  // Don't miss a forced shutdown just because the status has neither `OL` nor `OB`.
  if (words.has('FSD')) return input === 'dead' || signs.has('low') ? 'battery' : 'mains'
  return undefined
}

function listWarnings({ words, isDraining }: Indicators, source: UpsStatus['source'], alarm: string): UpsWarning[] {
  const kinds = new Set([...words].flatMap((word) => statusWords.get(word)?.warning ?? []))
  // Only trust `OFF` on mains power, because Eaton models report `OB OFF` while they still power their load.
  if (source !== 'mains') kinds.delete('output-off')
  if (source === 'mains' && isDraining) kinds.add('discharging')

  const warnings = [...kinds].map(
    (kind): UpsWarning => (kind === 'alarm' ? { kind, detail: alarm || 'ALARM' } : { kind }),
  )
  const unfamiliar = [...words].filter((word) => !statusWords.has(word))
  if (unfamiliar.length > 0) warnings.push({ kind: 'unfamiliar', detail: quote(unfamiliar.join(' ')) })
  return warnings
}

function readThresholds(variables: Variables): UpsThresholds {
  const lowRuntimeSeconds = parseNumber(variables.get('battery.runtime.low'), maxRuntimeSeconds)
  const lowChargePercent = parseNumber(variables.get('battery.charge.low'), 100)

  const thresholds: UpsThresholds = {}
  if (lowRuntimeSeconds !== undefined) thresholds.lowRuntimeSeconds = lowRuntimeSeconds
  if (lowChargePercent !== undefined) thresholds.lowChargePercent = lowChargePercent
  return thresholds
}

export const hasWarning = ({ warnings = [] }: UpsStatus, kind: UpsWarning['kind']): boolean =>
  warnings.some((warning) => warning.kind === kind)

/** Parses a number such as `100`, `100.0` or `095`, and rounds it. Returns `undefined` if invalid or above `limit`. */
function parseNumber(text: string | undefined, limit: number): number | undefined {
  if (text === undefined || !/^\d+(?:\.\d+)?$/.test(text.trim())) return undefined

  const measure = Math.round(Number(text))
  return measure <= limit ? measure : undefined
}
