/**
 * Builds the reply of the `impact` command to "would we survive losing any one node?". The reply (a card) has one field
 * per node that says what its loss would do, worst first, and buttons that show the details for the worst nodes.
 *
 * Nodes with the same rating are sorted by how many guests their loss would harm. A loss that breaks quorum or
 * endangers Ceph counts as harming all guests.
 */
import type { Answer } from '../../../core/command.ts'
import { listAbsentNodes } from '../../../core/evidence/node-liveness.ts'
import { defineTexts, interpolate } from '../../../core/language.ts'
import { commandButton, type Field } from '../../../core/message.ts'
import { describeQdevice } from '../../hosts/describe-qdevice.ts'
import { listSpareFields, withoutSpares } from '../../hosts/spare-nodes.ts'
import type { NodeStop } from '../node-stop.ts'
import { addResults, type ImpactFacts, rateSurvival } from './impact-card.ts'
import type { OutlookContext } from './outlook.ts'
import { listStoppedParts } from './own-loss.ts'
import { listNodeResults } from './summary.ts'

const en = {
  survives: 'The cluster would survive the loss of any one node: no guest would stay down',
  worst: '{loss} (the worst case)',
  offline: 'Already offline: {nodes}',
  tight: 'memory may not suffice',
  stale: 'a replica is outdated',
  ownWouldStop: 'Quorum itself would stop',
  onlyNode: 'there is no other node',
  details: 'Details: {node}',
} as const

const texts = defineTexts({
  en,
  es: {
    survives: 'El clúster sobreviviría a la pérdida de cualquier nodo: ningún guest quedaría caído',
    worst: '{loss} (el peor caso)',
    offline: 'Ya fuera de línea: {nodes}',
    tight: 'puede faltar memoria',
    stale: 'una réplica está desactualizada',
    ownWouldStop: 'Quorum mismo se detendría',
    onlyNode: 'no hay otro nodo',
    details: 'Detalles: {node}',
  },
})

const rankByState = { failed: 0, warning: 1, ok: 2 }
const toneByState = { failed: 'bad', warning: 'warning', ok: 'good' } as const
/** How many of the worst nodes get a "Details" button. */
const maxButtons = 3

/** The prediction for losing one node (`stop`), and the cluster data that it's based on. */
export interface PredictedLoss {
  stop: NodeStop
  facts: ImpactFacts
}

/**
 * Builds the card that compares the loss of each node.
 * @param losses one prediction for each node that hasn't left the cluster. Must not be empty.
 * @param spares the nodes that are powered off on purpose, which we don't report as offline
 */
export function anyNodeImpactCard(
  losses: readonly PredictedLoss[],
  context: OutlookContext,
  spares: readonly string[] = [],
): Answer {
  const strings = texts[context.language]
  const rated = losses
    .map((loss) => rateLoss(loss, context))
    .sort((a, b) => rankByState[a.state] - rankByState[b.state] || b.harmedCount - a.harmedCount)
  const worst = rated[0]!
  // All predictions share the same kind of loss and the same cluster data, so take these from the first.
  const { stop, facts } = losses[0]!
  const { kind } = stop.impact

  const loss = interpolate(context.strings.ha.impact.titles[kind], { node: worst.node })
  const kindArgument = kind === 'power' ? '' : ` kind:${kind}`
  const card: Answer = {
    title: addResults(interpolate(strings.worst, { loss }), [worst.results[0]!, ...worst.warnings]),
    state: worst.state,
    fields: [...rated.map(({ field }) => field), ...listSpareFields(spares, context.strings)],
    actions: rated
      .slice(0, maxButtons)
      .map(({ node }) => commandButton(`impact ${node}${kindArgument}`, interpolate(strings.details, { node }))),
  }

  const absentNodes = listAbsentNodes(withoutSpares(facts.placement.ha.nodes, spares))
  if (absentNodes.length > 0) card.text = interpolate(strings.offline, { nodes: absentNodes.join(', ') })
  const qdeviceNote = describeQdevice(facts.placement.voters.qdevice, context.language)
  if (qdeviceNote) card.text = `${card.text ?? ''}\n${qdeviceNote.text}`.trim()

  if (worst.state !== 'ok') return card
  // Every loss is survivable, but only say so in the title if no node is offline already.
  return absentNodes.length > 0 ? { ...card, state: 'warning' } : { ...card, title: strings.survives }
}

/**
 * Rates the loss of one node. Returns its field, its sort key `harmedCount`, and the clauses (`results` and `warnings`)
 * from which the title is built.
 */
function rateLoss({ stop, facts }: PredictedLoss, context: OutlookContext) {
  const strings = texts[context.language]
  const { node, predictions } = stop.impact
  const state = rateSurvival(stop, facts)
  const results = listNodeResults(stop, facts.placement.ha, context)

  const warnings: string[] = []
  if (stop.objections.includes('only-node')) warnings.push(strings.onlyNode)
  if (listStoppedParts(facts.own, stop.impact).length > 0) warnings.push(strings.ownWouldStop)
  if (predictions.some(({ tight }) => tight)) warnings.push(strings.tight)
  if (predictions.some(({ replica }) => replica === 'stale')) warnings.push(strings.stale)

  const downCount = predictions.filter(({ outcome }) => outcome === 'down' || outcome === 'waits').length
  const harmsAll = stop.objections.includes('quorum-lost') || stop.objections.includes('ceph-unsafe')
  const harmedCount = downCount + (harmsAll ? facts.placement.ha.guests.length : 0)

  const field: Field = { name: node, value: [...results, ...warnings].join('; '), tone: toneByState[state] }
  return { node, state, results, warnings, field, harmedCount }
}
