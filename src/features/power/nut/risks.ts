/** Compares the battery, the rule and the last measured shutdown, to find what would go wrong in a power cut. */
import { type Bilingual, fill, type Language } from '../../../core/language.ts'
import { formatDuration } from '../../../core/time.ts'
import type { UpsRule, UpsStatus } from '../power.ts'
import { nodeReserveSeconds } from '../shutdown/battery.ts'

export type UpsRisk =
  | { kind: 'no-runtime' }
  | { kind: 'countdown-at-once' }
  | { kind: 'rule-too-late' | 'battery-too-short'; neededMs: number }

interface Facts {
  /** Absent if the UPS cannot be read. */
  status: UpsStatus | undefined
  rule: UpsRule | undefined
  lastShutdownMs?: number | undefined
}

export function listUpsRisks({ status, rule, lastShutdownMs }: Facts): UpsRisk[] {
  const runtimeMs = (status?.runtimeSeconds ?? Number.POSITIVE_INFINITY) * 1000
  const risks: UpsRisk[] = []

  if (rule && status && status.runtimeSeconds === undefined) risks.push({ kind: 'no-runtime' })
  if (rule && status?.source === 'mains' && runtimeMs <= rule.runtimeLeftMs) risks.push({ kind: 'countdown-at-once' })
  if (lastShutdownMs === undefined) return risks

  const neededMs = lastShutdownMs + nodeReserveSeconds * 1000
  if (neededMs >= runtimeMs) risks.push({ kind: 'battery-too-short', neededMs })
  if (rule && rule.countdownMs + neededMs >= rule.runtimeLeftMs) {
    risks.push({ kind: 'rule-too-late', neededMs: rule.countdownMs + neededMs })
  }
  return risks
}

const texts: Bilingual<Record<UpsRisk['kind'], string>> = {
  en: {
    'no-runtime':
      'Without a runtime, the countdown begins only when the UPS reports a low battery. That can be too late for the shutdown.',
    'countdown-at-once':
      'The battery now lasts no longer than runtimeLeft, so any power cut begins the countdown at once.',
    'battery-too-short':
      'A shutdown needs about {needed} until the nodes are off, and the battery would not last that long now.',
    'rule-too-late': 'The countdown and a shutdown need about {needed} together. Set a longer runtimeLeft than that.',
  },
  es: {
    'no-runtime':
      'Sin ese dato, la cuenta regresiva empieza solo cuando el UPS avisa que la batería está baja. Puede ser tarde para el apagado.',
    'countdown-at-once':
      'Ahora la batería no dura más que runtimeLeft, así que cualquier corte inicia de inmediato la cuenta regresiva.',
    'battery-too-short':
      'Un apagado necesita cerca de {needed} hasta que los nodos se apagan, y ahora la batería no duraría tanto.',
    'rule-too-late': 'La cuenta regresiva y un apagado necesitan cerca de {needed}. Pon un runtimeLeft mayor que eso.',
  },
}

export function describeUpsRisk(risk: UpsRisk, language: Language): string {
  const template = texts[language][risk.kind]
  return 'neededMs' in risk ? fill(template, { needed: formatDuration(risk.neededMs / 1000) }) : template
}
