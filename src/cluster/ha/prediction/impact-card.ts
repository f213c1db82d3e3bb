import { formatSize } from '../../../core/args.ts'
import { percentOf } from '../../../core/cards/marks.ts'
import type { Answer } from '../../../core/command.ts'
import { fill, type Language } from '../../../core/language.ts'
import type { Field, Tone } from '../../../core/message.ts'
import type { Words } from '../../../core/ports.ts'
import { type Cell, tableOf } from '../../../core/table.ts'
import { formatDuration } from '../../../core/time.ts'
import { isSafeLoss, lossFields } from '../../ceph/loss.ts'
import { impactCaveats } from '../../ceph/texts.ts'
import { describePrediction, type SiteLook } from '../../guests/prediction.ts'
import { goneWith } from '../../storage/storage-cut.ts'
import { modelCluster } from '../cluster-model.ts'
import type { NodeStop } from '../node-stop.ts'
import { type Impact, outlookOf, type Prediction } from './impact.ts'
import { describeOutlook, describeQuorum } from './outlook.ts'
import { hasLoweredVotes } from './quorum-outcome.ts'
import { predictStorageLoss, storageImpact } from './storage-cut.ts'

interface NodeFacts {
  look: SiteLook
  /** What of Quorum runs on the node. */
  ownParts: readonly ('bot' | 'redis')[]
  isHaDisarmed: boolean
}

const mostVerdicts = 2
const seriousObjections: NodeStop['objections'] = ['only-node', 'quorum-lost', 'ceph-unsafe']

/** What would happen if a node failed or was shut down. */
export function nodeImpactCard(
  stop: NodeStop,
  { look, ownParts, isHaDisarmed }: NodeFacts,
  reader: { words: Words; language: Language },
): Answer {
  const { words } = reader
  const { card, titles } = words.ha.impact
  const { impact, cephLoss, objections } = stop
  const { node, kind, after, memory, down, isMaster } = impact
  const predictions = impact.predictions.filter(({ outcome }) => outcome !== 'off')
  const has = (outcome: Prediction['outcome']) => predictions.some((one) => one.outcome === outcome)
  const isBad = objections.some((one) => seriousObjections.includes(one)) || ownParts.length > 0 || has('down')
  const isOdd =
    after.margin === 0 ||
    objections.includes('quorum-unknown') ||
    has('waits') ||
    cephLoss.verdict === 'stays-degraded' ||
    has('unknown') ||
    predictions.some(({ tight, replica }) => tight || replica === 'stale')
  const isSudden = kind === 'power' || kind === 'network'
  // The same sentences that `why` and the incident card show after the failure.
  const { broken, next } = describeOutlook(
    {
      node: { name: node, state: 'offline', isManager: isMaster, isOff: kind !== 'network' },
      guests: predictions.flatMap(outlookOf),
      hasQuorum: after.quorate,
      isHaDisarmed,
    },
    reader,
  )
  const summary = isSudden && !objections.includes('quorum-unknown') ? [broken, next].filter(Boolean).join(' ') : ''
  const hasDowntime = !isSudden && has('moves')
  const downtime = { from: formatDuration(down.from), to: formatDuration(down.to) }
  const unread = [...(look.votes ? [] : ['corosync.conf']), ...(look.options ? [] : ['datacenter.cfg'])]
  const text =
    predictions.length === 0 ? card.nobody : [summary, fill(card.prediction, { node, kind })].filter(Boolean).join('\n')

  const verdicts: string[] = []
  if (objections.includes('quorum-lost')) verdicts.push(words.ha.impact.verdicts.quorumLost)
  if (objections.includes('quorum-unknown')) verdicts.push(words.ha.impact.verdicts.quorumUnknown)
  if (objections.includes('ceph-unsafe')) verdicts.push(words.ha.impact.verdicts.cephUnsafe)
  // Without quorum or Ceph, guests on other nodes are affected too, so a count of this node's would mislead.
  if (verdicts.length === 0) verdicts.push(...countOutcomes(predictions, words))

  return {
    title: withVerdicts(fill(titles[kind], { node }), verdicts),
    state: isBad ? 'failed' : isOdd ? 'warning' : 'ok',
    text: isSafeLoss(cephLoss) ? text : impactCaveats[reader.language],
    fields: [
      { name: card.quorum, value: describeQuorumAfter(stop, words) },
      ...lossFields(cephLoss, reader.language),
      ...(isMaster && after.quorate ? [{ name: card.manager, value: fill(card.managerHere, { node }) }] : []),
      ...(hasDowntime ? [{ name: card.downtime, value: fill(card.downtimeIs, downtime) }] : []),
      ...ownParts.map((part) => ({ name: card.lives, value: part === 'bot' ? card.livesBot : card.livesRedis })),
      ...memory.filter((one) => one.after > one.before).map((one) => memoryField(one, words)),
      ...unread.map((what) => ({ name: words.say.warning, value: fill(card.unread, { what }) })),
    ],
    ...predictionTable([card.guest, card.predicted, card.why], predictions, (prediction) => [
      titleOf(prediction),
      ...predictionCells(prediction, words),
    ]),
  }
}

function describeQuorumAfter({ impact: { before, after }, objections }: NodeStop, words: Words): string {
  if (!hasLoweredVotes(before)) return describeQuorum(after, words)
  const { loweredLost, loweredUnknown } = words.ha.impact.card
  return fill(objections.includes('quorum-unknown') ? loweredUnknown : loweredLost, { present: after.present })
}

function memoryField({ node, before, after, max }: Impact['memory'][number], words: Words): Field {
  const { memory, memoryIs, over } = words.ha.impact.card
  const values = { before: formatSize(before), after: formatSize(after), max: formatSize(max) }
  const field: Field = { name: fill(memory, { node }), value: `${fill(memoryIs, values)}${after > max ? over : ''}` }
  if (max > 0) field.percent = percentOf(after, max)
  return field
}

const titleOf = ({ name, sid }: Prediction) => `${name} (${sid})`

export const outcomeTones: Record<Prediction['outcome'], Tone> = {
  stays: 'good',
  migrates: 'good',
  moves: 'warning',
  relocates: 'warning',
  waits: 'bad',
  down: 'bad',
  stalls: 'bad',
  off: 'off',
  unknown: 'unknown',
}

function predictionCells(prediction: Prediction, words: Words): [Cell, string] {
  const [text, why] = describePrediction(prediction, words)
  return [{ text, tone: outcomeTones[prediction.outcome] }, why]
}

/** The guest and its prediction lead. They are the first column and the last but one. */
function predictionTable(
  columns: string[],
  predictions: readonly Prediction[],
  row: (of: Prediction) => (string | Cell)[],
): Pick<Answer, 'table'> {
  if (predictions.length === 0) return {}
  return { table: tableOf(columns, predictions.map(row), [columns[0]!, columns.at(-2)!]) }
}

/** How many guests each outcome has, the worst first. */
function countOutcomes(predictions: readonly Prediction[], words: Words): string[] {
  const outcomes = predictions.map(({ outcome }) => (['migrates', 'relocates'].includes(outcome) ? 'moves' : outcome))
  return (['down', 'stalls', 'waits', 'unknown', 'moves'] as const).flatMap((outcome) => {
    const count = outcomes.filter((one) => one === outcome).length
    return count === 0 ? [] : [fill(words.ha.impact.verdicts[outcome], { count })]
  })
}

const withVerdicts = (title: string, verdicts: readonly string[]): string =>
  verdicts.length === 0 ? title : `${title}: ${verdicts.slice(0, mostVerdicts).join(', ')}`

/** What would happen if a storage failed: for one node, which alone loses it, or for all. */
export function storageImpactCard(storage: string, node: string | undefined, look: SiteLook, words: Words): Answer {
  const { card, titles } = words.ha.impact
  const model = modelCluster(look)
  const gone = goneWith(look.storages, storage)
  const others = gone.slice(1)
  const failsWith = others.length === 0 ? [] : [{ name: card.storageWith, value: others.join(', ') }]
  if (node !== undefined) {
    const { predictions } = storageImpact(model, { storage, gone, node })
    return {
      ...describeGuests(predictions, look, words),
      title: withVerdicts(fill(titles.storage, { node, storage }), countOutcomes(predictions, words)),
      text: fill(card.storageHolds, { node, storage }),
      fields: failsWith,
    }
  }
  const all = predictStorageLoss(model, { storage, gone })
  const predictions = all.filter(({ code }) => code !== 'elsewhere' && code !== 'is-off')
  const nodes = look.storages.find((one) => one.storage === storage)?.nodes ?? look.ha.nodes.map(({ name }) => name)
  return {
    ...describeGuests(predictions, look, words),
    title: withVerdicts(fill(card.storageTitle, { storage }), countOutcomes(predictions, words)),
    text: predictions.length > 0 ? card.storageHint : card.storageNobody,
    fields: [{ name: card.storageSeen, value: nodes.join(', ') }, ...failsWith],
  }
}

function describeGuests(
  predictions: readonly Prediction[],
  { ha }: SiteLook,
  words: Words,
): Pick<Answer, 'state' | 'table'> {
  const { card } = words.ha.impact
  const managed = new Set(ha.managed.map(({ sid }) => sid))
  const isAffected = predictions.some(
    ({ outcome, code }) => outcome === 'stalls' || outcome === 'unknown' || /^(?:iso|off)-/.test(code),
  )
  return {
    state: isAffected ? 'warning' : 'ok',
    ...predictionTable([card.guest, words.labels.node, 'HA', card.predicted, card.why], predictions, (prediction) => [
      titleOf(prediction),
      prediction.from,
      managed.has(prediction.sid) ? words.say.yes : '',
      ...predictionCells(prediction, words),
    ]),
  }
}
