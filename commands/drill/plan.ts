import { z } from 'zod'
import type { Prediction } from '../../src/cluster/ha/prediction/impact.ts'
import { answer, defineCommand } from '../../src/core/command.ts'
import type { Message } from '../../src/core/message.ts'
import { reads } from '../../src/core/needs.ts'
import type { Words } from '../../src/core/ports.ts'
import { formatDuration } from '../../src/core/time.ts'
import {
  drillArguments,
  drillArgumentTexts,
  planTypedDrill,
  requiredArguments,
} from '../../src/features/drills/arguments.ts'
import type { Check } from '../../src/features/drills/check.ts'
import { acceptAll, type DrillOrder, formatOptions, nameFaultTarget } from '../../src/features/drills/order.ts'
import { describeChecks, describeInDrill, holdField } from '../../src/features/drills/plan-card.ts'

const marks = { fail: '❌', warn: '⚠️', pass: '✅' }
const worstFirst = ['fail', 'warn', 'pass'] as const

/** What a drill would do and test, and the checks before it. Changes nothing. */
export default defineCommand({
  role: 'viewer',
  risk: 'reads',
  needs: [reads.cluster, reads.guests, reads.nodes, reads.storages],
  args: z.object(drillArguments),
  positionals: ['node'],
  dependentArguments: requiredArguments,
  text: {
    en: {
      summary: 'What a drill on a node would do and test, and the checks before it',
      args: drillArgumentTexts.en,
      words: {
        title: 'Drill on {node} ({kind}): {verdict}',
        ready: 'ready to run',
        blocked: '{count} checks failed',
        passed: 'All checks passed. To run it: drill run {node} kind:{id}',
        unnamed: 'You only have to accept by name what goes down too. To run it: drill run {node} kind:{id}',
        failed: 'Checks failed: {count}. The drill can run when they pass.',
        downtime: 'Expected downtime',
        atMost: 'at most {time}',
        none: 'none',
      },
    },
    es: {
      summary: 'Qué haría y probaría un simulacro en un nodo, y las comprobaciones previas',
      args: drillArgumentTexts.es,
      words: {
        title: 'Simulacro en {node} ({kind}): {verdict}',
        ready: 'listo para ejecutar',
        blocked: '{count} comprobaciones fallidas',
        passed: 'Todas las comprobaciones pasaron. Para ejecutarlo: drill run {node} kind:{id}',
        unnamed:
          'Solo falta que aceptes por su nombre lo que también se apaga. Para ejecutarlo: drill run {node} kind:{id}',
        failed: 'Comprobaciones fallidas: {count}. El simulacro se puede ejecutar cuando pasen.',
        downtime: 'Caída prevista',
        atMost: 'como máximo {time}',
        none: 'ninguna',
      },
    },
  },
  phrases: {
    en: ['(plan|preview) a (drill|failover test) {node}', 'what would a drill {node}'],
    es: ['planear un simulacro {node}'],
  },
  examples: [
    { say: 'drill plan pve1', answers: true },
    { say: 'drill plan pve1 kind:power accept:web1', answers: true },
    { say: 'drill plan pve9', refuses: 'unknown-node' },
  ],
  async plan(context) {
    const { args, say, services, asker } = context
    const words = services.words[asker.language]
    const { drill, impact: texts } = words.ha
    const { order, plan } = await planTypedDrill(args, context)
    const { node, kind } = order
    const { checks, impact, withinSeconds } = plan

    const failed = checks.filter(({ result }) => result === 'fail')
    const isReady = failed.length === 0
    const verdict = isReady ? say('ready') : say('blocked', { count: failed.length })

    const runLine = { node, id: formatOptions(acceptAll(order, failed)) }
    const onlyLacksAcceptance = failed.every(({ accept }) => accept !== undefined)
    let nextStep = say('failed', { count: failed.length })
    if (isReady) nextStep = say('passed', runLine)
    else if (onlyLacksAcceptance) nextStep = say('unnamed', runLine)

    const restartsGuests = impact.predictions.some(({ outcome }) => outcome === 'moves' || outcome === 'relocates')
    const downtime = restartsGuests ? say('atMost', { time: formatDuration(withinSeconds) }) : say('none')

    const card: Message = {
      title: say('title', { node: nameFaultTarget(order), kind: texts.kinds[kind], verdict }),
      state: chooseCardState(checks),
      text: [drill.proves[kind], nextStep, '', ...listChecks(checks, order, words)].join('\n'),
      fields: [kind === 'storage' ? holdField(plan, words) : { name: say('downtime'), value: downtime }],
    }
    if (impact.predictions.length > 0) {
      const rows = impact.predictions.map((prediction) => guestRow(prediction, words))
      card.table = { columns: [drill.labels.guest, drill.labels.predicted], rows }
    }
    return answer(card)
  },
})

function chooseCardState(checks: readonly Check[]): Message['state'] {
  if (checks.some(({ result }) => result === 'fail')) return 'failed'
  if (checks.some(({ result }) => result === 'warn')) return 'warning'
  return 'ok'
}

function listChecks(checks: readonly Check[], order: DrillOrder, words: Words): string[] {
  return worstFirst.flatMap((result) => {
    const sentences = describeChecks(checks, result, order, words)
    return sentences.map((sentence) => `${marks[result]} ${sentence}`)
  })
}

function guestRow(prediction: Prediction, words: Words): string[] {
  const { outcome, reason } = describeInDrill(prediction, words)
  const isStopped = prediction.outcome === 'off'
  return [`${prediction.name} (${prediction.sid})`, isStopped ? outcome : `${outcome}. ${reason}`]
}
