/**
 * Finds settings that would make an automatic shutdown on battery fail, and suggests a fix. Used by the `ups` and
 * `doctor` commands.
 *
 * Two thresholds compete. Quorum's "UPS rule" starts a countdown to the shutdown when the battery's runtime falls to
 * `runtimeLeft` (set in quorum.yaml). The UPS has its own threshold for reporting a low battery, at which NUT's
 * (Network UPS Tools) `upsmon` halts its machine and has the UPS cut the power. We can't find out how long `upsmon`
 * waits before doing so, so our countdown and shutdown must fit between the two thresholds.
 *
 * For example, `runtimeLeft: 10m` and `battery.runtime.low: 300` leave five minutes for both.
 */
import { defineTexts, interpolate, type Language } from '../../../core/language.ts'
import { formatDuration } from '../../../core/time.ts'
import { findNeededTime, type NeededTime, type ShutdownSources } from '../needed-time.ts'
import type { UpsRule, UpsStatus } from '../power.ts'

interface Facts extends ShutdownSources {
  /** Undefined if the UPS can't be read. */
  status: UpsStatus | undefined
}

/** A level at which the UPS reports a low battery. */
interface Threshold {
  variable: 'battery.runtime.low' | 'battery.charge.low'
  value: number
  /** The remaining runtime that `value` corresponds to. */
  seconds: number
}

type Remedy =
  { kind: 'raise-rule'; minutes: number } | { kind: 'lower-thresholds'; lines: string[] } | { kind: 'shorten-shutdown' }

type ThresholdRiskKind = 'threshold-first' | 'threshold-in-shutdown'

export type UpsRisk = { needed?: NeededTime; remedy?: Remedy } & (
  | { kind: ThresholdRiskKind; threshold: Threshold }
  | { kind: Exclude<keyof typeof en.risks, ThresholdRiskKind>; threshold?: undefined }
)

/** Returns the risks that the current battery and settings have. `en.risks` below explains each kind. */
export async function findUpsRisks(facts: Facts): Promise<UpsRisk[]> {
  const { status, rule } = facts
  const runtimeSeconds = status?.runtimeSeconds ?? Number.POSITIVE_INFINITY
  const risks: UpsRisk[] = []

  if (rule && status && status.runtimeSeconds === undefined) risks.push({ kind: 'no-runtime' })
  const isBelowRule = rule !== undefined && runtimeSeconds * 1000 <= rule.runtimeLeftMs
  if (isBelowRule && status?.source === 'mains') risks.push({ kind: 'countdown-at-once' })

  const needed = await findNeededTime(facts)
  if (!needed) return risks

  if (needed.basis === 'guests-unknown') risks.push({ kind: 'guests-unknown' })
  if (needed.seconds >= runtimeSeconds) risks.push({ kind: 'battery-too-short', needed })
  if (rule) risks.push(...listRuleRisks(facts, rule, needed))
  return risks
}

/** Checks that the countdown and shutdown finish before the battery runs out or is reported low. */
function listRuleRisks(facts: Facts, rule: UpsRule, shutdown: NeededTime): UpsRisk[] {
  const needed = { ...shutdown, seconds: shutdown.seconds + rule.countdownMs / 1000 }
  const ruleSeconds = rule.runtimeLeftMs / 1000
  // The runtime left once the nodes are off. A threshold above that is reached while we are still shutting down.
  const spareSeconds = ruleSeconds - needed.seconds
  const earlyThresholds = listThresholds(facts).filter(({ seconds }) => seconds > spareSeconds)
  const [threshold] = earlyThresholds
  const remedy = chooseRemedy(facts.status, { neededSeconds: needed.seconds, spareSeconds, earlyThresholds })

  if (threshold && threshold.seconds >= ruleSeconds) return [{ kind: 'threshold-first', needed, threshold, remedy }]
  if (spareSeconds <= 0) return [{ kind: 'rule-too-late', needed, remedy }]
  return threshold ? [{ kind: 'threshold-in-shutdown', needed, threshold, remedy }] : []
}

/** Lists the UPS's thresholds in the order in which a draining battery reaches them. */
function listThresholds({ status, record }: Facts): Threshold[] {
  if (status?.runtimeSeconds === undefined) return []

  const { lowRuntimeSeconds, lowChargePercent } = status.thresholds ?? {}
  const thresholds: Threshold[] = []
  if (lowRuntimeSeconds) {
    thresholds.push({ variable: 'battery.runtime.low', value: lowRuntimeSeconds, seconds: lowRuntimeSeconds })
  }

  // Skip the charge threshold while the cluster is down or stopping. Without its load, each percent lasts much longer
  // than it will in the next power cut.
  const isUnloaded = record?.phase === 'down' || record?.phase === 'stopping'
  const fullSeconds = findFullRuntimeSeconds(status)
  if (lowChargePercent && fullSeconds && !isUnloaded) {
    const seconds = Math.round((fullSeconds * lowChargePercent) / 100)
    thresholds.push({ variable: 'battery.charge.low', value: lowChargePercent, seconds })
  }
  return thresholds.sort((a, b) => b.seconds - a.seconds)
}

/** Extrapolates the runtime of a fully charged battery. */
function findFullRuntimeSeconds({ runtimeSeconds, chargePercent }: UpsStatus): number | undefined {
  return runtimeSeconds && chargePercent ? (runtimeSeconds * 100) / chargePercent : undefined
}

interface Shortfall {
  neededSeconds: number
  /** The runtime that will be left once the nodes are off. Negative if the battery runs out first. */
  spareSeconds: number
  /** The thresholds that are reached before the nodes are off. */
  earlyThresholds: readonly Threshold[]
}

/** The lowest threshold that we suggest, because NUT's own machine needs this long to halt. */
const minThresholdSeconds = 120

/**
 * Chooses a fix, in order of preference:
 *
 * 1. Raise `runtimeLeft`, which keeps the UPS's own reserve intact. A full battery must last longer than the new value.
 * 2. Lower the UPS's thresholds.
 * 3. Make the shutdown faster.
 */
function chooseRemedy(status: UpsStatus | undefined, shortfall: Shortfall): Remedy {
  const { neededSeconds, spareSeconds, earlyThresholds } = shortfall
  const fullSeconds = status && (findFullRuntimeSeconds(status) ?? status.runtimeSeconds)
  // The fewest whole minutes that fit the countdown and shutdown in before the first threshold is reached.
  const minutes = Math.floor((neededSeconds + (earlyThresholds[0]?.seconds ?? 0)) / 60) + 1
  if (fullSeconds === undefined || minutes * 60 < fullSeconds) return { kind: 'raise-rule', minutes }

  // The highest threshold that still leaves enough time, from `runtimeLeft` or from a full battery.
  const lowSeconds = Math.min(spareSeconds, fullSeconds - neededSeconds)
  if (lowSeconds < minThresholdSeconds) return { kind: 'shorten-shutdown' }

  // Scale each threshold down to `lowSeconds`. With `ignorelb`, NUT uses these values instead of the device's flag.
  const toLine = ({ variable, value, seconds }: Threshold): string =>
    `override.${variable} = ${Math.floor((value * lowSeconds) / seconds)}`
  return { kind: 'lower-thresholds', lines: ['ignorelb', ...earlyThresholds.map(toLine)] }
}

const en = {
  risks: {
    'no-runtime':
      'Without a runtime, the countdown begins only when the UPS reports a low battery. That can be too late for the shutdown. Check `FINALDELAY` in upsmon.conf and `override.battery.charge.low` in ups.conf: see docs/guide/power.md.',
    'countdown-at-once':
      'The battery now lasts no longer than runtimeLeft, so any power cut begins the countdown at once.',
    'guests-unknown':
      'The guests could not be read from Proxmox, so it is unknown whether the rule leaves them enough time.',
    'battery-too-short':
      'A shutdown needs about {needed} until the nodes are off, and the battery would not last that long now.',
    'rule-too-late':
      'The countdown and a shutdown need about {needed} together, and runtimeLeft is too short for that.',
    'threshold-first':
      "The UPS reports a low battery with about {low} left ({variable} is {value}), before the rule begins. NUT's upsmon can then cut the power. The countdown and a shutdown need about {needed} before that.",
    'threshold-in-shutdown':
      "The UPS reports a low battery with about {low} left ({variable} is {value}), before the shutdown would end. NUT's upsmon can then cut the power. The countdown and a shutdown need about {needed} before that.",
  },
  estimate: 'That is an estimate: no shutdown of the cluster at this size has been measured.',
  remedies: {
    'raise-rule': 'Set `runtimeLeft: {minutes}m` in quorum.yaml.',
    'lower-thresholds': 'Set these lines in ups.conf: {lines}.',
    'shorten-shutdown':
      'The battery is too small for a runtimeLeft that is long enough. Shorten `countdown` or `forceAfter` in quorum.yaml, or take load off the UPS.',
  },
} as const

const texts = defineTexts({
  en,
  es: {
    risks: {
      'no-runtime':
        'Sin ese dato, la cuenta regresiva empieza solo cuando el UPS avisa que la batería está baja. Puede ser tarde para el apagado. Revisa `FINALDELAY` en upsmon.conf y `override.battery.charge.low` en ups.conf: consulta docs/es/power.md.',
      'countdown-at-once':
        'Ahora la batería no dura más que runtimeLeft, así que cualquier corte inicia de inmediato la cuenta regresiva.',
      'guests-unknown':
        'No se pudieron leer los guests de Proxmox, así que se desconoce si la regla les deja tiempo suficiente.',
      'battery-too-short':
        'Un apagado necesita cerca de {needed} hasta que los nodos se apagan, y ahora la batería no duraría tanto.',
      'rule-too-late':
        'La cuenta regresiva y un apagado necesitan cerca de {needed}, y runtimeLeft no alcanza para eso.',
      'threshold-first':
        'El UPS avisa de batería baja cuando quedan cerca de {low} ({variable} es {value}), antes de que empiece la regla. Entonces upsmon, de NUT, puede cortar la energía. La cuenta regresiva y un apagado necesitan cerca de {needed} antes de eso.',
      'threshold-in-shutdown':
        'El UPS avisa de batería baja cuando quedan cerca de {low} ({variable} es {value}), antes de que termine el apagado. Entonces upsmon, de NUT, puede cortar la energía. La cuenta regresiva y un apagado necesitan cerca de {needed} antes de eso.',
    },
    estimate: 'Es una estimación: no se ha medido ningún apagado del clúster con este tamaño.',
    remedies: {
      'raise-rule': 'Pon `runtimeLeft: {minutes}m` en quorum.yaml.',
      'lower-thresholds': 'Pon estas líneas en ups.conf: {lines}.',
      'shorten-shutdown':
        'La batería es muy pequeña para un runtimeLeft suficiente. Acorta `countdown` o `forceAfter` en quorum.yaml, o quítale carga al UPS.',
    },
  },
})

export function describeUpsRisk(risk: UpsRisk, language: Language): string {
  const { needed, remedy } = risk
  const { risks, estimate } = texts[language]
  const values = { needed: formatDuration(needed?.seconds ?? 0) }

  const sentences = [
    risk.threshold
      ? interpolate(risks[risk.kind], { ...risk.threshold, ...values, low: formatDuration(risk.threshold.seconds) })
      : interpolate(risks[risk.kind], values),
  ]
  if (needed && needed.basis !== 'measured') sentences.push(estimate)
  if (remedy) sentences.push(describeRemedy(remedy, language))
  return sentences.join(' ')
}

function describeRemedy(remedy: Remedy, language: Language): string {
  const { remedies } = texts[language]
  if (remedy.kind === 'shorten-shutdown') return remedies[remedy.kind]
  if (remedy.kind === 'raise-rule') return interpolate(remedies[remedy.kind], { minutes: remedy.minutes })
  return interpolate(remedies[remedy.kind], { lines: remedy.lines.map((line) => `\`${line}\``).join(', ') })
}
