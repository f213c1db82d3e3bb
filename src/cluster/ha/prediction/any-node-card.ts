/** The answer to "will we survive losing a node?": the prediction of `impact` for every node, the worst first. */
import type { Answer } from '../../../core/command.ts'
import { listAbsentNodes } from '../../../core/evidence/node-liveness.ts'
import { type Bilingual, fill } from '../../../core/language.ts'
import { commandButton, type Field } from '../../../core/message.ts'
import type { NodeStop } from '../node-stop.ts'
import { listVerdicts, type NodeFacts, rateSurvival } from './impact-card.ts'
import { listNames, type Reader } from './outlook.ts'

const en = {
  survives: 'The cluster survives the loss of any one node: no guest stays down',
  worst: '{loss} (the worst case): {verdicts}',
  offline: 'Already offline: {nodes}',
  down: 'Without service: {guests}',
  tight: 'memory may not suffice',
  stale: 'a replica is outdated',
  ownPart: 'Quorum itself stops',
  onlyNode: 'there is no other node',
  nobody: 'no guest is affected',
  details: 'Details: {node}',
}

const texts: Bilingual<typeof en> = {
  en,
  es: {
    survives: 'El clúster sobrevive a la pérdida de cualquier nodo: ningún guest queda caído',
    worst: '{loss} (el peor caso): {verdicts}',
    offline: 'Ya fuera de línea: {nodes}',
    down: 'Sin servicio: {guests}',
    tight: 'puede faltar memoria',
    stale: 'una réplica está desactualizada',
    ownPart: 'Quorum mismo se detiene',
    onlyNode: 'no hay otro nodo',
    nobody: 'ningún guest se ve afectado',
    details: 'Detalles: {node}',
  },
}

const ranks = { failed: 0, warning: 1, ok: 2 }
const tones = { failed: 'bad', warning: 'warning', ok: 'good' } as const
const maxButtons = 3

export interface NodeLoss {
  stop: NodeStop
  facts: NodeFacts
}

/** @param losses one for each node that has not left the cluster */
export function anyNodeImpactCard(losses: readonly NodeLoss[], reader: Reader): Answer {
  const say = texts[reader.language]
  const rated = losses
    .map((loss) => rateLoss(loss, reader))
    .sort((a, b) => ranks[a.state] - ranks[b.state] || b.harmedCount - a.harmedCount)
  const worst = rated[0]!
  const { stop, facts } = losses[0]!
  const { kind } = stop.impact

  const loss = fill(reader.words.ha.impact.titles[kind], { node: worst.node })
  const kindArgument = kind === 'power' ? '' : ` kind:${kind}`
  const card: Answer = {
    title: fill(say.worst, { loss, verdicts: worst.verdicts }),
    state: worst.state,
    fields: rated.map(({ field }) => field),
    actions: rated
      .slice(0, maxButtons)
      .map(({ node }) => commandButton(`impact ${node}${kindArgument}`, fill(say.details, { node }))),
  }

  const absentNodes = listAbsentNodes(facts.look.ha.nodes)
  if (absentNodes.length > 0) card.text = fill(say.offline, { nodes: absentNodes.join(', ') })
  if (worst.state !== 'ok') return card
  return absentNodes.length > 0 ? { ...card, state: 'warning' } : { ...card, title: say.survives }
}

function rateLoss({ stop, facts }: NodeLoss, reader: Reader) {
  const say = texts[reader.language]
  const { node, predictions } = stop.impact
  const { guests, hidden } = facts.look.ha
  const state = rateSurvival(stop, facts)

  const parts = listVerdicts(stop, reader.words)
  if (stop.objections.includes('only-node')) parts.push(say.onlyNode)
  if (facts.ownParts.length > 0) parts.push(say.ownPart)
  if (predictions.some(({ tight }) => tight)) parts.push(say.tight)
  if (predictions.some(({ replica }) => replica === 'stale')) parts.push(say.stale)
  const verdicts = parts.join(', ') || (hidden ? reader.words.say.unknown : say.nobody)

  const down = predictions
    .filter(({ outcome }) => outcome === 'down' || outcome === 'waits')
    .map(({ sid, name }) => ({ guest: sid, name }))
  const field: Field = { name: node, value: verdicts, tone: tones[state] }
  if (down.length > 0) field.value += `\n${fill(say.down, { guests: listNames(down, reader) })}`

  const harmsAll = stop.objections.includes('quorum-lost') || stop.objections.includes('ceph-unsafe')
  return { node, state, verdicts, field, harmedCount: down.length + (harmsAll ? guests.length : 0) }
}
