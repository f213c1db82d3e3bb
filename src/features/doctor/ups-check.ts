/**
 * Checks a cluster's uninterruptible power supply (UPS) for `doctor`, Quorum's self-test. It fails if the UPS can't be
 * read, and warns if the UPS is on battery, the battery is low, or there is another risk, such as a battery that
 * wouldn't last through a shutdown.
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
  /**
   * The setting that shuts the cluster down when the battery's remaining runtime gets short. Undefined if it is off.
   */
  rule: UpsRule | undefined
}

/**
 * Checks that the UPS can be read from this machine, and that the shutdown rule suits both the UPS and the cluster.
 * Returns no result if the cluster has no UPS.
 */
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
