/**
 * The check of `doctor` for a cluster's uninterruptible power supply (UPS). The "rule" is the configured automatic
 * shutdown of the cluster when the battery's remaining runtime gets short.
 */
import type { Language } from '../../core/language.ts'
import { formatDuration } from '../../core/time.ts'
import type { ShutdownSources } from '../power/needed-time.ts'
import { describeUpsRisk, findUpsRisks } from '../power/nut/risks.ts'
import { describeBattery, describeUpsFault, describeUpsSource, describeUpsWarning } from '../power/nut/texts.ts'
import type { UpsReading, UpsRule } from '../power/power.ts'
import { type CheckResult, createTranslator, result } from './say.ts'

export interface UpsFacts {
  reading: UpsReading
  rule: UpsRule | undefined
}

/** Checks that the UPS can be read from this machine, and that the rule fits it and the cluster. A cluster without one has no check. */
export async function upsChecks(
  { reading, rule, record, proxmox }: UpsFacts & ShutdownSources,
  language: Language,
): Promise<CheckResult[]> {
  if (reading.state === 'not-configured') return []
  if (reading.state === 'unknown') {
    const { says, hint } = describeUpsFault(reading.fault, language)
    return [result('fail', 'UPS', says, `# ${hint}`)]
  }

  const translate = createTranslator(language)
  const risks = await findUpsRisks({ status: reading, rule, record, proxmox })
  const warnings = [
    ...(reading.warnings ?? []).map((warning) => describeUpsWarning(warning, language)),
    ...risks.map((risk) => describeUpsRisk(risk, language)),
  ]
  const isHealthy = reading.source !== 'battery' && !reading.isBatteryLow && warnings.length === 0
  const sentences = [
    describeUpsSource(reading, language),
    describeBattery(reading, language),
    ...warnings,
    rule ? translate('upsRuleOn', { runtimeLeft: formatDuration(rule.runtimeLeftMs / 1000) }) : translate('upsRuleOff'),
  ]

  const message = sentences.join(' ')
  return [isHealthy ? result('pass', 'UPS', message) : result('warn', 'UPS', message, '# /pve ups')]
}
