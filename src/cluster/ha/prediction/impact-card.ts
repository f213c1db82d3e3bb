/**
 * Builds the replies (cards) of the `impact` command, which tells a user what would happen if a node or a storage
 * failed. The predictions are made in other files. This file rates and formats them.
 *
 * The title states the worst consequences. Losing quorum or having too few Ceph copies takes precedence over the
 * outcomes of individual guests. Each card has two versions: the full one, with a table row per affected guest, is for
 * API clients, and `abridged`, with one entry per reason (see `summary.ts`), is for people.
 *
 * Losing a storage differs from losing a node: high availability (HA) doesn't monitor disks, so the affected guests
 * hang where they are instead of being restarted.
 */

import { percentOf } from '../../../core/cards/marks.ts'
import { maxNamesInSentence } from '../../../core/cards/name-list.ts'
import type { Answer } from '../../../core/command.ts'
import { hasSecondNode } from '../../../core/evidence/second-node.ts'
import { interpolate } from '../../../core/language.ts'
import {
  type Abridged,
  type Action,
  commandButton,
  type Field,
  forPrograms,
  type State,
  type Table,
  type Tone,
} from '../../../core/message.ts'
import type { Strings } from '../../../core/ports.ts'
import { type Cell, tableOf } from '../../../core/table.ts'
import { formatDuration } from '../../../core/time.ts'
import { formatSize } from '../../../core/values/args.ts'
import { isSafeLoss, lossFields } from '../../ceph/loss.ts'
import { impactCaveats } from '../../ceph/texts.ts'
import { describePrediction, describeUnread, type PlacementFacts } from '../../guests/prediction.ts'
import { describeQdevice } from '../../hosts/describe-qdevice.ts'
import { describeFormerDowntime, listFormerVoteChange } from '../../hosts/former-fields.ts'
import type { OwnLocation } from '../../hosts/own-place.ts'
import { listGroupsPerhapsOn } from '../../storage/lun.ts'
import { listStoragesLostWith } from '../../storage/storage-cut.ts'
import { modelCluster } from '../cluster-model.ts'
import type { NodeStop } from '../node-stop.ts'
import { type Impact, type Prediction, toOutlookGuests } from './impact.ts'
import { describeOutlook, describeQuorum, type OutlookContext } from './outlook.ts'
import { findOwnPrediction, listStoppedParts, markOwnGuest } from './own-loss.ts'
import { hasLoweredVotes } from './quorum-outcome.ts'
import { warnOfSelfFencing } from './self-fencing.ts'
import { predictStorageLoss, storageImpact } from './storage-cut.ts'
import { explainGuests, listClusterRisks, listGuestResults, listNodeResults, summaryTexts } from './summary.ts'

export interface ImpactFacts {
  placement: PlacementFacts
  /** Where Quorum itself runs, so that we can warn if the failure would stop the bot or its Redis. */
  own: OwnLocation
  isHaDisarmed: boolean
}

const maxResultsInTitle = 2
const maxTitleLength = 145
/** The problems that make a node's loss a failure for the whole cluster, whatever happens to its guests. */
const seriousObjections: NodeStop['objections'] = ['only-node', 'quorum-lost', 'ceph-unsafe']

/**
 * Builds the card that shows what would happen if a node failed or was shut down.
 * @param stop the predicted loss: its effect on votes and guests (`impact`), on Ceph, and the objections to it
 */
export function nodeImpactCard(stop: NodeStop, facts: ImpactFacts, context: OutlookContext): Answer {
  const { strings } = context
  const { card: labels, titles } = strings.ha.impact
  const { node, kind } = stop.impact

  const card: Answer = {
    title: addResults(interpolate(titles[kind], { node }), listNodeResults(stop, facts.placement.ha, context)),
    state: rateNodeStop(stop, facts),
    text: summarizeNodeStop(stop, facts, context),
    fields: listNodeFields(stop, facts, context),
  }

  const rows = listAffected(markOwnGuest(stop.impact, facts.own)).map((prediction) => [
    nameGuest(prediction),
    ...predictionCells(prediction, strings),
  ])
  if (rows.length > 0) card.table = tabulate([labels.guest, labels.predicted, labels.why], rows, strings)

  card.actions = listNodeButtons(stop, facts, context)
  card.abridged = abridgeNodeCard(card, stop, facts, context)

  // Append the fields that earlier releases returned. They come last so that the abridged version doesn't get them.
  card.fields!.push(...listFormerVoteChange(stop.impact, context.language))
  const hasDowntime = stop.impact.predictions.some(({ outcome }) => outcome === 'moves')
  if (hasDowntime) card.fields!.push(describeFormerDowntime(stop.impact.down, context.language))
  return card
}

/** Returns whether a drill (a deliberate test failure of the node) would be rejected as too dangerous. */
const isDrillRefused = ({ objections, impact }: NodeStop, { own }: ImpactFacts): boolean =>
  objections.some((objection) => seriousObjections.includes(objection)) || listStoppedParts(own, impact).length > 0

function listNodeButtons(stop: NodeStop, facts: ImpactFacts, { language }: OutlookContext): Action[] {
  const { node, kind, memory } = stop.impact
  const texts = summaryTexts[language]

  const buttons: Action[] = []
  if (!isDrillRefused(stop, facts)) buttons.push(commandButton(`drill plan ${node} kind:${kind}`, texts.test))
  if (memory.some(({ before, after }) => after > before)) buttons.push(commandButton('capacity', texts.memory))
  return buttons
}

/**
 * Builds the short version of a node's card. Only drops fields known to be harmless, so new warnings appear by default.
 */
function abridgeNodeCard(card: Answer, stop: NodeStop, { own }: ImpactFacts, context: OutlookContext): Abridged {
  const { strings, language } = context
  const { card: labels } = strings.ha.impact
  const { impact, cephLoss, objections } = stop
  const { before, after, memory } = impact

  const nodesWithEnoughMemory = memory.filter((row) => row.after <= row.max)
  const omittedNames = [
    labels.manager,
    labels.downtime,
    ...nodesWithEnoughMemory.map(({ node }) => interpolate(labels.memory, { node })),
  ]

  const sentences: string[] = []
  if (!isSafeLoss(cephLoss)) sentences.push(impactCaveats[language])
  if (objections.includes('only-node')) sentences.push(strings.ha.onlyNode)

  // If quorum is certain to hold and there is no caveat, replace the quorum field with a short sentence. `margin` is
  // the number of spare votes.
  const areVotesCertain =
    !before.unread && !hasLoweredVotes(before) && !after.assumedNodes && after.margin !== undefined
  if (areVotesCertain && after.quorate && sentences.length === 0) {
    sentences.push(after.margin === 0 ? summaryTexts[language].noMargin : summaryTexts[language].hasMargin)
    omittedNames.push(labels.quorum)
  }

  const fields = card.fields!.filter(({ name }) => !omittedNames.includes(name))
  return abridge({ ...card, fields }, markOwnGuest(impact, own), sentences, context)
}

/** Builds a card's short version, in which sentences and fields grouped by reason replace the per-guest table. */
function abridge(
  { title, fields = [], table }: Answer,
  loss: Parameters<typeof explainGuests>[0],
  sentences: readonly string[],
  context: OutlookContext,
): Abridged {
  const explanation = explainGuests(loss, title, context)
  const text = [...(explanation?.sentences ?? []), ...sentences].join(' ')

  const abridged: Abridged = { fields: [...(explanation?.fields ?? []), ...fields] }
  if (text !== '') abridged.text = text
  // `explainGuests` returns nothing if there are too many different reasons, so keep the full table then.
  if (table && !explanation) abridged.table = table
  // A sentence only lists the first few guests, so keep the table (without reasons) if it has more rows.
  else if (table && table.rows.length > maxNamesInSentence) abridged.table = withoutReasons(table)
  return abridged
}

/** Returns the table without its last column, which holds the reasons. */
function withoutReasons({ columns, rows, marks, ...rest }: Table): Table {
  const table: Table = { ...rest, columns: columns.slice(0, -1), rows: rows.map((row) => row.slice(0, -1)) }
  if (marks) table.marks = marks.map((row) => row.slice(0, -1))
  return table
}

/** Returns the predictions of the affected guests. Guests that are already stopped lose nothing. */
const listAffected = ({ predictions }: Impact): Prediction[] => predictions.filter(({ outcome }) => outcome !== 'off')

const isSudden = ({ kind }: Impact): boolean => kind === 'power' || kind === 'network'

/**
 * Returns the results of `listNodeResults` in the wording for API clients: cluster-wide risks, or else guest counts.
 */
export function listVerdicts(stop: NodeStop, strings: Strings): string[] {
  const verdicts = listClusterRisks(stop).map((risk): string => strings.ha.impact.verdicts[risk])
  return verdicts.length > 0 ? verdicts : countOutcomes(listAffected(stop.impact), strings)
}

/** Like `rateSurvival`, but also warns if no spare vote would remain or Ceph would stay degraded. */
function rateNodeStop(stop: NodeStop, facts: ImpactFacts): State {
  const state = rateSurvival(stop, facts)
  const lacksReserve = stop.impact.after.margin === 0 || stop.cephLoss.verdict === 'stays-degraded'
  return state === 'ok' && lacksReserve ? 'warning' : state
}

/** Rates whether the cluster, Quorum itself and all the node's guests would still work after the loss. */
export function rateSurvival({ impact, objections }: NodeStop, { own }: ImpactFacts): 'ok' | 'warning' | 'failed' {
  const predictions = listAffected(impact)
  const outcomes = predictions.map(({ outcome }) => outcome)

  const hasSeriousObjection = objections.some((objection) => seriousObjections.includes(objection))
  if (hasSeriousObjection || listStoppedParts(own, impact).length > 0 || outcomes.includes('down')) return 'failed'

  const isQuorumAtRisk = objections.includes('quorum-unknown')
  const isRecoveryUncertain = outcomes.includes('waits') || outcomes.includes('unknown')
  const isRecoveryFlawed = predictions.some(
    ({ tight, replica, failbackRisk }) => tight || replica === 'stale' || failbackRisk,
  )
  return isQuorumAtRisk || isRecoveryUncertain || isRecoveryFlawed ? 'warning' : 'ok'
}

/** Returns the card's main text. For a sudden failure, this normally includes what would happen to the guests next. */
function summarizeNodeStop(stop: NodeStop, facts: ImpactFacts, context: OutlookContext): string {
  const { impact, cephLoss, objections } = stop
  if (!isSafeLoss(cephLoss)) return impactCaveats[context.language]

  const { card: labels } = context.strings.ha.impact
  const { node, kind, after, isMaster } = impact
  const predictions = listAffected(impact)
  if (predictions.length === 0 && !facts.placement.ha.hidden) return labels.nobody

  if (objections.includes('only-node')) return context.strings.ha.onlyNode

  const disclaimer = isDrillRefused(stop, facts) ? labels.untestable : interpolate(labels.prediction, { node, kind })
  if (!isSudden(impact) || objections.includes('quorum-unknown')) return disclaimer

  // Use the same forecasts that the `why` command and the incident card show after a real failure.
  const { next } = describeOutlook(
    {
      node: { name: node, state: 'offline', isManager: isMaster, isOff: kind !== 'network' },
      guests: predictions.flatMap(toOutlookGuests),
      hasQuorum: after.quorate,
      isHypothetical: true,
      isHaDisarmed: facts.isHaDisarmed,
    },
    context,
  )
  return next === '' ? disclaimer : `${next}\n${disclaimer}`
}

function listNodeFields(
  stop: NodeStop,
  { placement, own }: ImpactFacts,
  { strings, language }: OutlookContext,
): Field[] {
  const { card: labels } = strings.ha.impact
  const { impact, cephLoss } = stop
  // First, the effects on the cluster: quorum, Ceph, the HA manager and the downtime.
  const quorum: Field = { name: labels.quorum, value: describeQuorumAfter(stop, strings) }
  // With only one node, the quorum field says nothing new, so only API clients get it.
  const fields = [stop.objections.includes('only-node') ? forPrograms(quorum) : quorum]
  for (const value of warnOfSelfFencing(stop, placement.ha, own, strings)) {
    fields.push({ name: strings.common.warning, value, tone: 'bad' })
  }

  const qdeviceNote = describeQdevice(placement.voters.qdevice, language)
  if (qdeviceNote) fields.push({ name: 'QDevice', value: qdeviceNote.text })
  fields.push(...lossFields(cephLoss, language))

  if (impact.isMaster && impact.after.quorate) {
    fields.push({ name: labels.manager, value: interpolate(labels.managerHere, { node: impact.node }) })
  }

  const hasPlannedDowntime = !isSudden(impact) && impact.predictions.some(({ outcome }) => outcome === 'moves')
  if (hasPlannedDowntime) {
    const downtime = { from: formatDuration(impact.down.from), to: formatDuration(impact.down.to) }
    fields.push({ name: labels.downtime, value: interpolate(labels.downtimeIs, downtime) })
  }

  // Then warn if the bot or its Redis would stop, or if we don't know where the bot runs.
  for (const part of listStoppedParts(own, impact)) {
    fields.push({ name: labels.lives, value: part === 'bot' ? labels.livesBot : labels.livesRedis, tone: 'bad' })
  }
  if (own.kind === 'unknown') {
    const value = interpolate(strings.hosts.ownUnknown, { stated: own.stated })
    fields.push({ name: strings.common.warning, value, tone: 'unknown' })
  }

  // Finally, show the memory of each node that would receive guests.
  for (const nodeMemory of impact.memory) {
    if (nodeMemory.after > nodeMemory.before) fields.push(describeMemory(nodeMemory, strings))
  }

  if (!placement.options)
    fields.push({ name: strings.common.warning, value: interpolate(labels.unread, { what: 'datacenter.cfg' }) })

  return fields
}

function describeQuorumAfter({ impact: { before, after }, objections }: NodeStop, strings: Strings): string {
  if (objections.includes('only-node')) return strings.ha.onlyNode
  if (before.unread) return `${strings.ha.impact.card.votesUnread} ${describeUnread(before.unread, strings)}`
  if (!hasLoweredVotes(before)) return describeQuorum(after, strings)

  const { loweredLost, loweredUnknown } = strings.ha.impact.card
  return interpolate(objections.includes('quorum-unknown') ? loweredUnknown : loweredLost, { present: after.present })
}

function describeMemory({ node, before, after, max }: Impact['memory'][number], strings: Strings): Field {
  const { memory, memoryIs, over } = strings.ha.impact.card
  const usage = interpolate(memoryIs, { before: formatSize(before), after: formatSize(after), max: formatSize(max) })

  const field: Field = { name: interpolate(memory, { node }), value: after > max ? `${usage}${over}` : usage }
  if (max > 0) field.percent = percentOf(after, max)
  return field
}

export const nameGuest = ({ name, sid }: Prediction): string => `${name} (${sid})`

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

function predictionCells(prediction: Prediction, strings: Strings): [Cell, string] {
  const [text, why] = describePrediction(prediction, strings)
  return [{ text, tone: outcomeTones[prediction.outcome] }, why]
}

/** Builds a table in which the guest and its predicted outcome are the first columns that chat users see. */
function tabulate(columns: string[], rows: (string | Cell)[][], strings: Strings): Table {
  const { guest, predicted } = strings.ha.impact.card
  return tableOf(columns, rows, [guest, predicted])
}

/**
 * Returns a phrase with the number of guests for each outcome, worst first. Migrations and relocations count as
 * `moves`.
 */
function countOutcomes(predictions: readonly Prediction[], strings: Strings): string[] {
  const outcomes = predictions.map(({ outcome }) => (['migrates', 'relocates'].includes(outcome) ? 'moves' : outcome))

  const verdicts: string[] = []
  for (const outcome of ['down', 'stalls', 'waits', 'unknown', 'moves'] as const) {
    const count = outcomes.filter((candidate) => candidate === outcome).length
    if (count > 0) verdicts.push(interpolate(strings.ha.impact.verdicts[outcome], { count }))
  }
  return verdicts
}

/** Builds a title from the condition and the first two results, or just the first if the title would be too long. */
export function addResults(condition: string, results: readonly string[]): string {
  const title = `${condition}, ${results.slice(0, maxResultsInTitle).join('; ')}`
  return title.length <= maxTitleLength ? title : `${condition}, ${results[0]}`
}

/**
 * Builds the card that shows what would happen if a storage failed, either for `node` alone or (if undefined)
 * everywhere.
 */
export function storageImpactCard(
  storage: string,
  node: string | undefined,
  { placement, own }: ImpactFacts,
  context: OutlookContext,
): Answer {
  const { strings, language } = context
  const { card: labels, titles } = strings.ha.impact
  const model = modelCluster(placement)
  const isOnlyNode = !hasSecondNode(model.nodes)
  // Other storages fail with it if they hold the same data or sit on one of its iSCSI LUNs. For some LVM storages,
  // Proxmox can't tell us whether they do, so we assume it and list them separately.
  const lostStorages = listStoragesLostWith(placement.storages, storage)

  const fields: Field[] = []
  const assumedLostStorages = listGroupsPerhapsOn(storage, placement.storages).map((section) => section.storage)
  const otherLostStorages = lostStorages.slice(1).filter((name) => !assumedLostStorages.includes(name))
  if (otherLostStorages.length > 0) fields.push({ name: labels.storageWith, value: otherLostStorages.join(', ') })
  if (assumedLostStorages.length > 0)
    fields.push({ name: labels.storageAssumed, value: assumedLostStorages.join(', ') })

  const warnOfOwnGuest = (predictions: readonly Prediction[]): Field[] => {
    const isHanging = findOwnPrediction(own, predictions)?.outcome === 'stalls'
    return isHanging ? [{ name: strings.common.warning, value: labels.livesBot, tone: 'bad' }] : []
  }

  // Only one node loses the storage.
  if (node !== undefined) {
    const { predictions } = storageImpact(model, { storage, gone: lostStorages, node })
    const card: Answer = {
      ...describeGuests(predictions, placement, strings),
      title: addResults(
        interpolate(titles.storage, { node, storage }),
        listGuestResults({ predictions }, placement.ha, context),
      ),
      text: isOnlyNode ? labels.storageWaits : interpolate(labels.storageHolds, { node, storage }),
      fields: [...fields, ...warnOfOwnGuest(predictions)],
    }
    const drillLine = `drill plan ${node} kind:storage storage:${storage}`
    if (!isOnlyNode) card.actions = [commandButton(drillLine, summaryTexts[language].test)]
    return { ...card, abridged: abridge(card, { predictions }, [], context) }
  }

  // All nodes lose the storage.
  const allPredictions = predictStorageLoss(model, { storage, gone: lostStorages })
  // Hide the guests that have nothing on the lost storages.
  const predictions = allPredictions.filter(({ code }) => code !== 'elsewhere' && code !== 'is-off')

  const consequence = isOnlyNode ? labels.storageWaits : labels.storageHint
  const storageConfig = placement.storages.find((config) => config.storage === storage)
  const nodeNames = storageConfig?.nodes ?? placement.ha.nodes.map(({ name }) => name)
  const card: Answer = {
    ...describeGuests(predictions, placement, strings),
    title: addResults(
      interpolate(labels.storageTitle, { storage }),
      listGuestResults({ predictions }, placement.ha, context),
    ),
    text: predictions.length > 0 || placement.ha.hidden ? consequence : labels.storageNobody,
    fields: [{ name: labels.storageSeen, value: nodeNames.join(', ') }, ...fields, ...warnOfOwnGuest(predictions)],
  }
  return { ...card, abridged: abridge(card, { predictions }, [], context) }
}

/** Returns the rating of a storage's loss, and the table of the guests that it affects. */
function describeGuests(
  predictions: readonly Prediction[],
  { ha }: PlacementFacts,
  strings: Strings,
): Pick<Answer, 'state' | 'table'> {
  if (predictions.length === 0) return { state: 'ok' }

  const isAnyAffected = predictions.some(
    // The codes `iso-gone` and `off-disk` mean that the guest doesn't hang, but couldn't be started.
    ({ outcome, code }) => outcome === 'stalls' || outcome === 'unknown' || /^(?:iso|off)-/.test(code),
  )

  const { card: labels } = strings.ha.impact
  const managedSids = new Set(ha.managed.map(({ sid }) => sid))
  const columns = [labels.guest, strings.labels.node, 'HA', labels.predicted, labels.why]
  const rows = predictions.map((prediction) => [
    nameGuest(prediction),
    prediction.from,
    managedSids.has(prediction.sid) ? strings.common.yes : '',
    ...predictionCells(prediction, strings),
  ])

  return { state: isAnyAffected ? 'warning' : 'ok', table: tabulate(columns, rows, strings) }
}
