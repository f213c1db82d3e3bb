import type { Language } from '../../core/language.ts'
import { formatDuration } from '../../core/time.ts'
import { describeUpsRisk, listUpsRisks } from '../power/nut/risks.ts'
import { describeBattery, describeUpsFault, describeUpsSource } from '../power/nut/texts.ts'
import type { UpsReading, UpsRule } from '../power/power.ts'
import { type Found, result, speaker } from './say.ts'

export interface UpsLook {
  reading: UpsReading
  rule: UpsRule | undefined
}

/** Checks that the UPS can be read from this machine, and that it reports what the rule needs. A cluster without one has no check. */
export function upsChecks({ reading, rule }: UpsLook, language: Language): Found[] {
  if (reading.state === 'not-configured') return []
  if (reading.state === 'unknown') {
    const { says, hint } = describeUpsFault(reading.fault, language)
    return [result('fail', 'UPS', says, `# ${hint}`)]
  }

  const say = speaker(language)
  const risks = listUpsRisks({ status: reading, rule })
  const isWell = reading.source !== 'battery' && !reading.isBatteryLow && risks.length === 0
  const sentences = [
    describeUpsSource(reading, language),
    describeBattery(reading, language),
    ...risks.map((risk) => describeUpsRisk(risk, language)),
    rule ? say('upsRuleOn', { runtimeLeft: formatDuration(rule.runtimeLeftMs / 1000) }) : say('upsRuleOff'),
  ]

  const found = sentences.join(' ')
  return [isWell ? result('pass', 'UPS', found) : result('warn', 'UPS', found, '# /pve ups')]
}
