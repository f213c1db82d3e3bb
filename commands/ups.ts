/**
 * The `ups` command, which shows the state of the uninterruptible power supply and what Quorum will do in a power cut.
 * It reads the UPS through NUT (Network UPS Tools) instead of Proxmox, so it works even while the nodes are off.
 *
 * The "rule" is the setting in quorum.yaml that makes Quorum shut the cluster down when the battery runs low. If the
 * UPS stops responding while on mains power, the rule does nothing. If it stops responding while on battery, the rule
 * assumes that the battery is running out. The reply says which case applies.
 */
import { z } from 'zod'
import { describeTokenFault, tokenTexts } from '../src/cluster/access/token-faults.ts'
import { type Answer, answer, defineCommand } from '../src/core/command.ts'
import type { Language } from '../src/core/language.ts'
import { commandButton, type Field } from '../src/core/message.ts'
import { formatDuration, timestampMarkup } from '../src/core/time.ts'
import { describeUpsRisk, findUpsRisks } from '../src/features/power/nut/risks.ts'
import {
  describeBattery,
  describeUpsFault,
  describeUpsSource,
  describeUpsWarning,
} from '../src/features/power/nut/texts.ts'
import type { UpsRule, UpsStatus } from '../src/features/power/power.ts'
import { examples, phrases, text } from './ups.text.ts'

export default defineCommand({
  role: 'viewer',
  risk: 'reads',
  args: z.object({}),
  text,
  phrases,
  examples,
  async plan({ proxmox, cluster, services, caller, translate }) {
    const { power } = services
    const { language } = caller

    // `record` describes the last cluster shutdown, `outage` is the power cut that Quorum is tracking (if any), and
    // `faults` are problems with Quorum's API tokens.
    const [reading, record, { outage }, { faults }] = await Promise.all([
      power.readUps(cluster),
      power.readShutdown(cluster),
      power.readUpsState(cluster),
      services.health.tokens(cluster),
    ])
    if (reading.state === 'not-configured') {
      return answer({
        title: translate('none'),
        text: translate('noneText'),
        actions: [commandButton('status', translate('status'))],
      })
    }

    const rule = power.findUpsRule(cluster)
    const measured = record?.lastMeasured
    const status = reading.state === 'read' ? reading : undefined
    const risks = await findUpsRisks({ status, rule, record, proxmox })

    // Collect the warnings. If the UPS can't be read, the rule goes by the last reading: it carries on only if that was
    // on battery, isn't outdated, and the shutdown hasn't been aborted or failed.
    const wasOnBattery = outage?.status.source === 'battery'
    const hasGivenUp = outage?.stage === 'aborted' || outage?.stage === 'shutdown-failed'
    const shutsDownWithoutReading = wasOnBattery && !outage.isStatusOutdated && !hasGivenUp

    const warnings = (status?.warnings ?? []).map((warning) => describeUpsWarning(warning, language))
    if (rule && !status) warnings.push(translate(shutsDownWithoutReading ? 'ruleGoesOn' : 'ruleBlind'))
    warnings.push(...risks.map((risk) => describeUpsRisk(risk, language)))
    warnings.unshift(...faults.map((fault) => describeTokenFault(fault, language)))

    // The rule can't shut anything down if the token for making changes doesn't work.
    const canAct = !faults.some(({ kind }) => kind === 'act')
    let ruleText = translate('ruleOff')
    if (rule) ruleText = canAct ? translate('ruleOn', formatRule(rule)) : tokenTexts[language].noShutdown

    const lastShutdown = measured
      ? translate('measured', {
          duration: formatMs(measured.durationMs),
          count: measured.guestCount,
          when: timestampMarkup(measured.endedAtMs, caller),
        })
      : translate('notMeasured')
    const fields: Field[] = [
      ...warnings.map((value) => ({ name: services.strings[language].common.warning, value })),
      { name: translate('rule'), value: ruleText },
      { name: translate('lastShutdown'), value: lastShutdown },
    ]

    const isOnBattery = status ? status.source === 'battery' : wasOnBattery
    const isClusterDown = record?.phase === 'down'
    const actions = isOnBattery && !isClusterDown ? [commandButton('cluster shutdown', translate('shutDown'))] : []

    // The UPS didn't respond. If it was on battery before that, show its last reading.
    if (reading.state === 'unknown') {
      const fault = describeUpsFault(reading.fault, language)
      if (!wasOnBattery)
        return answer({ title: translate('unknown'), state: 'stale', text: translate('unknownText', fault), fields })

      const text = translate('unknownInOutage', {
        ...fault,
        when: timestampMarkup(outage.readAtMs, caller),
        source: describeUpsSource(outage.status, language),
        battery: describeBattery(outage.status, language),
      })
      return answer({ title: translate('unknown'), state: 'warning', text, fields, actions })
    }

    const isHealthy = !isOnBattery && !reading.isBatteryLow && warnings.length === 0
    return answer({ ...describeStatus(reading, language), state: isHealthy ? 'ok' : 'warning', fields, actions })
  },
})

const formatMs = (ms: number): string => formatDuration(ms / 1000)

const formatRule = (rule: UpsRule) => ({
  runtimeLeft: formatMs(rule.runtimeLeftMs),
  countdown: formatMs(rule.countdownMs),
  forceAfter: formatMs(rule.forceAfterMs),
  stableFor: formatMs(rule.stableForMs),
})

function describeStatus(status: UpsStatus, language: Language): Answer {
  const title = describeUpsSource(status, language).replace(/\.$/, '')
  return { title, text: describeBattery(status, language) }
}
