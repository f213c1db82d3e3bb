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
import { suggestAbortShortcut } from '../src/features/power/answers/countdown-words.ts'
import { leadWithCountdown } from '../src/features/power/answers/power-lead.ts'
import { describeUpsRisk, findUpsRisks } from '../src/features/power/nut/risks.ts'
import {
  describeBattery,
  describeUpsFault,
  describeUpsSource,
  describeUpsWarning,
} from '../src/features/power/nut/texts.ts'
import type { UpsRule, UpsStatus } from '../src/features/power/power.ts'

export default defineCommand({
  aliases: { es: ['sai'] },
  role: 'viewer',
  risk: 'reads',
  args: z.object({}),
  text: {
    en: {
      summary: 'Whether the UPS is on mains power or on battery, and how long the battery lasts',
      act: 'Show the UPS',
      args: {},
      strings: {
        none: 'Quorum knows no UPS for this cluster',
        noneText:
          'A UPS is a battery that keeps servers running during a power cut. Quorum reads it through NUT (Network UPS Tools). Add this to the cluster in quorum.yaml and restart Quorum: `ups: { address: HOST, name: ups }`',
        status: 'Cluster status',
        unknown: 'The state of the UPS is unknown',
        unknownText: '{says} That does not mean that the power has failed. {hint}',
        unknownInOutage: '{says} The last reading was on {when}: {source} {battery} {hint}',
        rule: 'In a power cut',
        ruleOn:
          'With {runtimeLeft} of battery left, or when the UPS reports it as low, Quorum counts down {countdown} and shuts the cluster down. A guest that still runs after {forceAfter} is stopped by force. Quorum starts the cluster again once the power has been back for {stableFor} and the battery has recovered.',
        ruleOff:
          'Quorum tells the channel, and shuts nothing down by itself. To change that, add this to the UPS in quorum.yaml: `shutdown: { runtimeLeft: 10m }`',
        ruleBlind: 'While the UPS cannot be read, Quorum begins no shutdown.',
        ruleGoesOn: 'Silence does not hold the shutdown: a UPS that stays silent now counts as about to run out.',
        lastShutdown: 'Last shutdown of the cluster',
        measured: '{duration} with {count} guests, on {when}',
        notMeasured: 'none has been measured yet',
        shutDown: 'Shut down the cluster',
      },
    },
    es: {
      summary: 'Si el UPS funciona con la red eléctrica o con batería, y cuánto dura la batería',
      act: 'Ver el UPS',
      args: {},
      strings: {
        none: 'Quorum no conoce ningún UPS para este clúster',
        noneText:
          'Un UPS es una batería que mantiene encendidos los servidores durante un corte de energía. Quorum lo lee con NUT (Network UPS Tools). Agrega esto al clúster en quorum.yaml y reinicia Quorum: `ups: { address: HOST, name: ups }`',
        status: 'Estado del clúster',
        unknown: 'Se desconoce el estado del UPS',
        unknownText: '{says} Eso no significa que se haya ido la luz. {hint}',
        unknownInOutage: '{says} La última lectura fue el {when}: {source} {battery} {hint}',
        rule: 'En un corte de energía',
        ruleOn:
          'Con {runtimeLeft} de batería restante, o cuando el UPS avisa que está baja, Quorum hace una cuenta regresiva de {countdown} y apaga el clúster. Un guest que siga en ejecución después de {forceAfter} se detiene a la fuerza. Quorum inicia otra vez el clúster cuando la energía lleva {stableFor} de vuelta y la batería se ha recuperado.',
        ruleOff:
          'Quorum avisa en el canal y no apaga nada por su cuenta. Para cambiarlo, agrega esto al UPS en quorum.yaml: `shutdown: { runtimeLeft: 10m }`',
        ruleBlind: 'Mientras no pueda leer el UPS, Quorum no inicia ningún apagado.',
        ruleGoesOn:
          'El silencio no detiene el apagado: si el UPS sigue sin responder, se considera a punto de agotarse.',
        lastShutdown: 'Último apagado del clúster',
        measured: '{duration} con {count} guests, el {when}',
        notMeasured: 'aún no se ha medido ninguno',
        shutDown: 'Apagar el clúster',
      },
    },
  },
  phrases: {
    en: [
      '(is the mains power on|is the power back|do we have mains power|did the mains fail)',
      '(how much battery is left|how long does the battery last|are we on battery)',
      '(ups status|ups battery|ups runtime|upsc)',
    ],
    es: [
      '(hay luz|volvió la luz|hay energía eléctrica)',
      '(cuánta batería queda|cuánto dura la batería|estamos con batería)',
      '(estado del ups|batería del ups|autonomía del ups|estado del sai)',
    ],
  },
  // During a shutdown countdown, a message such as "abort, the generator is on" runs this command, and `lead` adds the
  // deadline and an Abort button to its reply.
  shortcut: suggestAbortShortcut,
  lead: leadWithCountdown,
  examples: [{ input: 'ups', answers: true }],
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
