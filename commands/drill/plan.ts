import { z } from 'zod'
import { answer, defineCommand } from '../../src/core/command.ts'
import { reads } from '../../src/core/needs.ts'
import { formatDuration } from '../../src/core/time.ts'
import {
  drillArguments,
  drillArgumentTexts,
  planTypedDrill,
  requiredArguments,
} from '../../src/features/drills/arguments.ts'
import { acceptAll, formatOptions, nameFaultTarget } from '../../src/features/drills/order.ts'
import { describeChecks, describeInDrill, holdField } from '../../src/features/drills/plan-card.ts'

const marks = { fail: '❌', warn: '⚠️', pass: '✅' }
const results = ['fail', 'warn', 'pass'] as const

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
    const isOnlyUnnamed = failed.every(({ accept }) => accept !== undefined)
    const values = { node, id: formatOptions(acceptAll(order, failed)) }
    const next = failed.length === 0 ? say('passed', values) : say('unnamed', values)
    const isMoving = impact.predictions.some(({ outcome }) => outcome === 'moves' || outcome === 'relocates')
    const downtime = isMoving ? say('atMost', { time: formatDuration(withinSeconds) }) : say('none')
    const hasWarning = checks.some(({ result }) => result === 'warn')
    const rows = impact.predictions.map((prediction) => [
      `${prediction.name} (${prediction.sid})`,
      prediction.outcome === 'off'
        ? describeInDrill(prediction, words)[0]
        : describeInDrill(prediction, words).join('. '),
    ])
    const verdict = failed.length === 0 ? say('ready') : say('blocked', { count: failed.length })
    return answer({
      title: say('title', { node: nameFaultTarget(order), kind: texts.kinds[kind], verdict }),
      state: failed.length > 0 ? 'failed' : hasWarning ? 'warning' : 'ok',
      text: [
        drill.proves[kind],
        isOnlyUnnamed ? next : say('failed', { count: failed.length }),
        '',
        ...results.flatMap((result) =>
          describeChecks(checks, result, order, words).map((text) => `${marks[result]} ${text}`),
        ),
      ].join('\n'),
      fields: [kind === 'storage' ? holdField(plan, words) : { name: say('downtime'), value: downtime }],
      ...(rows.length === 0 ? {} : { table: { columns: [drill.labels.guest, drill.labels.predicted], rows } }),
    })
  },
})
