/**
 * Turns the variables that Network UPS Tools (NUT) reports for a UPS into its status, from one reply alone.
 *
 * `ups.status` is a list of words, which NUT documents under "Status data" in its developer guide. For example,
 * `OB DISCHRG LB` means on battery, discharging and low battery, and `OL` means on line, that is, on mains. Devices
 * combine the words freely, so the input voltage and the charge are used too. `OL` and `OB` together count as on
 * battery.
 *
 * Whether `FSD` (forced shutdown) asks for a shutdown depends on earlier readings: see judge.ts.
 */
import { quote } from '../../../core/observed.ts'
import type { UpsReading, UpsStatus, UpsThresholds, UpsWarning } from '../power.ts'

type Variables = ReadonlyMap<string, string>
type Sign = 'mains' | 'battery' | 'low' | 'charging' | 'discharging' | 'calibrating' | 'waiting'

/** What each word says of the power, and what it warns of. Some drivers send `BYPASS`, `TRIM` or `BOOST` in place of `OL`. */
const statusWords = new Map<string, { sign?: Sign; warning?: Exclude<UpsWarning['kind'], 'unfamiliar'> }>([
  ['OL', { sign: 'mains' }],
  ['OB', { sign: 'battery' }],
  ['LB', { sign: 'low' }],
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
  // The server says this until the driver has sent its first data.
  ['WAIT', { sign: 'waiting' }],
  // These are not in NUT's list. Some drivers send them for a mode that saves energy, and for a self-test.
  ['ECO', {}],
  ['TEST', {}],
])

/** Drivers report huge numbers where a device has no estimate. */
const maxRuntimeSeconds = 7 * 86_400
/** A dead line can show a few volts, and no grid has less than 100. */
const minMainsVolts = 50
const maxMainsVolts = 1000
/** A battery that is kept full may stay a little below 100 %. */
const fullChargePercent = 95

interface Indicators {
  words: ReadonlySet<string>
  signs: ReadonlySet<Sign | undefined>
  input: 'live' | 'dead' | 'not-measured'
  /** Some models say `DISCHRG` all day, so that word counts only once the battery has lost charge. */
  isDraining: boolean
}

export function interpretVariables(variables: Variables): UpsReading {
  const chargePercent = parseNumber(variables.get('battery.charge'), 100)
  const indicators = collectIndicators(variables, chargePercent)
  const source = findSource(indicators)
  if (indicators.signs.has('waiting') && source !== 'battery') return { state: 'unknown', fault: 'stale' }
  if (source === undefined)
    return { state: 'unknown', fault: indicators.words.has('OFF') ? 'switched-off' : 'unreadable' }

  const status: UpsStatus = { source, isBatteryLow: indicators.signs.has('low') }
  if (chargePercent !== undefined) status.chargePercent = chargePercent

  // A battery that is really at its end is also low. Without that word, 0 comes from a device that does not measure.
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

function findSource({ words, signs, input, isDraining }: Indicators): UpsStatus['source'] | undefined {
  // Some CyberPower models report a cut as `OL DISCHRG`, and the mains can fail in a calibration. A plain `OL` outweighs 0 V.
  const isLowWithoutMains = signs.has('low') && !signs.has('mains')
  const usesBattery = signs.has('battery') || signs.has('discharging') || signs.has('calibrating') || isLowWithoutMains
  if (usesBattery && input === 'dead') return 'battery'

  if (signs.has('calibrating')) return 'calibration'
  if (signs.has('battery') || (isDraining && input === 'not-measured')) return 'battery'
  if (signs.has('mains')) return 'mains'

  // A forced shutdown must be noticed even if the status has neither `OL` nor `OB`.
  if (words.has('FSD')) return input === 'dead' || signs.has('low') ? 'battery' : 'mains'
  return undefined
}

function listWarnings({ words, isDraining }: Indicators, source: UpsStatus['source'], alarm: string): UpsWarning[] {
  const kinds = new Set([...words].flatMap((word) => statusWords.get(word)?.warning ?? []))
  // An Eaton says `OB OFF` while it feeds its load.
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

/** Drivers write `100`, `100.0` or `095`. */
function parseNumber(text: string | undefined, limit: number): number | undefined {
  if (text === undefined || !/^\d+(?:\.\d+)?$/.test(text.trim())) return undefined

  const measure = Math.round(Number(text))
  return measure <= limit ? measure : undefined
}
