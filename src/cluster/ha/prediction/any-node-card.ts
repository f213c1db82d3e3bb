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
import { addResults, type ImpactFacts, listVerdicts, rateSurvival } from './impact-card.ts'
import { nameOutlookGuests, type OutlookContext } from './outlook.ts'
import { listStoppedParts } from './own-loss.ts'
import { listNodeResults } from './summary.ts'

const en = {
  survives: 'The cluster would survive the loss of any one node: no guest would stay down',
  worst: '{loss} (the worst case)',
  offline: 'Already offline: {nodes}',
  down: 'Without service: {guests}',
  tight: 'memory may not suffice',
  stale: 'a replica is outdated',
  ownPart: 'Quorum itself stops',
  ownWouldStop: 'Quorum itself would stop',
  onlyNode: 'there is no other node',
  nobody: 'no guest is affected',
  details: 'Details: {node}',
} as const

const texts = defineTexts({
  en,
  es: {
    survives: 'El clúster sobreviviría a la pérdida de cualquier nodo: ningún guest quedaría caído',
    worst: '{loss} (el peor caso)',
    offline: 'Ya fuera de línea: {nodes}',
    down: 'Sin servicio: {guests}',
    tight: 'puede faltar memoria',
    stale: 'una réplica está desactualizada',
    ownPart: 'Quorum mismo se detiene',
    ownWouldStop: 'Quorum mismo se detendría',
    onlyNode: 'no hay otro nodo',
    nobody: 'ningún guest se ve afectado',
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

  // Add the shorter version of the card, with each node's results on a single line.
  const fields = rated.map(
    ({ field, results, warnings }): Field => ({ ...field, value: [...results, ...warnings].join('; ') }),
  )
  card.abridged = { fields: [...fields, ...listSpareFields(spares, context.strings)] }
  if (card.text !== undefined) card.abridged.text = card.text

  if (worst.state !== 'ok') return card
  // Every loss is survivable, but only say so in the title if no node is offline already.
  return absentNodes.length > 0 ? { ...card, state: 'warning' } : { ...card, title: strings.survives }
}

/**
 * Rates the loss of one node. Returns its field for the full card, its sort key `harmedCount`, and the clauses
 * (`results` and `warnings`) from which the title and the short card are built.
 */
function rateLoss({ stop, facts }: PredictedLoss, context: OutlookContext) {
  const strings = texts[context.language]
  const { node, predictions } = stop.impact
  const { guests, hidden } = facts.placement.ha
  const state = rateSurvival(stop, facts)

  const flaws: string[] = []
  if (stop.objections.includes('only-node')) flaws.push(strings.onlyNode)
  if (listStoppedParts(facts.own, stop.impact).length > 0) flaws.push(strings.ownPart)
  if (predictions.some(({ tight }) => tight)) flaws.push(strings.tight)
  if (predictions.some(({ replica }) => replica === 'stale')) flaws.push(strings.stale)

  const parts = [...listVerdicts(stop, context.strings), ...flaws]
  // If our API token can't see all guests (`hidden`), we can't claim that no guest is affected.
  const verdicts = parts.join(', ') || (hidden ? context.strings.common.unknown : strings.nobody)
  const results = listNodeResults(stop, facts.placement.ha, context)
  // The title and the short card list the same flaws, but say "would stop" instead of "stops".
  const warnings = flaws.map((flaw) => (flaw === strings.ownPart ? strings.ownWouldStop : flaw))

  const downGuests = predictions
    .filter(({ outcome }) => outcome === 'down' || outcome === 'waits')
    .map(({ sid, name }) => ({ guest: sid, name }))
  const field: Field = { name: node, value: verdicts, tone: toneByState[state] }
  if (downGuests.length > 0)
    field.value += `\n${interpolate(strings.down, { guests: nameOutlookGuests(downGuests, context) })}`

  const harmsAll = stop.objections.includes('quorum-lost') || stop.objections.includes('ceph-unsafe')
  return { node, state, results, warnings, field, harmedCount: downGuests.length + (harmsAll ? guests.length : 0) }
}
