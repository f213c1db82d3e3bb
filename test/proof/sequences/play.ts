/**
 * Checks that commands know of each other. The model is Quorum itself, given the same lines one by one with a rest after each.
 *
 * Typed ahead, the lines must leave the cluster as the model does. Typed by two people at once, they must leave it as some order
 * of them does. In both cases, and after a cancel, Quorum's answers must be true.
 */
import fc from 'fast-check'
import { loadCatalogue } from '../../../src/app/runtime.ts'
import type { Message } from '../../../src/core/message.ts'
import { drawSequences, type Sequence } from './draw.ts'
import { describeState, hasFault, judgeAnswers, listDifferences } from './judge.ts'
import { describeSent, type Sent, type Site, Trial } from './trial.ts'

/** The lines that have succeeded, and the state that they have left. */
interface Model {
  lines: string[]
  state: string[]
}

const rename = /^(?:vm|ct) set (\w+) name:(\w+)/

const hasSucceeded = ({ state, form }: Message): boolean => !form && ['ok', 'warning', 'info'].includes(state)

/** Like the `check` of a command in fast-check's model-based tests, a refusal leaves the line out. */
function playOneByOne(
  site: Site,
  candidates: readonly string[],
  length: number,
): Promise<Model & { hasFailedJob: boolean }> {
  return Trial.run(site, 'unwatched', async (trial) => {
    const lines: string[] = []
    let hasFailedJob = false
    for (const line of candidates) {
      if (lines.length === length) break

      const card = await trial.ask(line)
      if (hasSucceeded(card)) lines.push(line)
      if (card.state === 'failed') hasFailedJob = true
      if (card.job) await trial.rest()
      // HA drops every request for a guest that it keeps failing to move, so further jobs would only run out of time.
      if (hasFault(trial.cluster)) return { lines, hasFailedJob: true, state: describeState(trial.cluster) }
    }
    return { lines, hasFailedJob, state: describeState(trial.cluster) }
  })
}

async function typeTogether(trial: Trial, lines: readonly string[], { manner, click }: Sequence): Promise<Sent[]> {
  const sent: Sent[] = []
  for (const [index, line] of lines.entries())
    sent.push(await trial.type(line, manner === 'at once' && index % 2 === 1 ? 'web:luis' : 'web:ana'))

  const chosen = sent[click.index % sent.length]!
  if (manner === 'at once') chosen.ticksToConfirm = click.afterTicks

  let tickCount = 0
  await trial.finish(sent, async () => {
    const button = chosen.message?.actions?.find(({ id }) => id === 'cancel')
    if (manner === 'cancelled' && button && tickCount++ === click.afterTicks) await trial.press(chosen, button)
  })
  await trial.rest()
  return sent
}

function listOrders(lines: readonly string[]): string[][] {
  if (lines.length === 0) return [[]]
  return lines.flatMap((line, index) => listOrders(lines.toSpliced(index, 1)).map((rest) => [line, ...rest]))
}

/** A question is about a guest, not its name. So a line that was asked before a rename may be carried out after it. */
function followRename(lines: readonly string[]): string[][] {
  const renameIndex = lines.findIndex((line) => rename.test(line))
  if (renameIndex < 0) return []

  const [, oldName, newName] = rename.exec(lines[renameIndex]!)!
  return [lines.map((line, index) => (index > renameIndex ? line.replace(oldName!, newName!) : line))]
}

/** The order in which the cards have ended is the likeliest, so it is tried first. */
async function matchesSomeOrder(site: Site, sent: readonly Sent[], state: readonly string[]): Promise<boolean> {
  // A colleague can overrule a job or make it impossible, and what was to follow it is rightly dropped. That job's own line
  // is still compared, so it must end alike in some order.
  const hasObstacle = sent.some(({ message }) => message?.state === 'failed' || message?.text?.startsWith('Stopped by'))
  const kept = sent.filter(({ message }) => !hasObstacle || message?.error?.code !== 'line-dropped')
  const ended = kept.toSorted((a, b) => a.endedAtMs! - b.endedAtMs!).map(({ line }) => line)
  for (const order of listOrders(ended).flatMap((lines) => [lines, ...followRename(lines)])) {
    const model = await playOneByOne(site, order, order.length)
    if (listDifferences(model.state, state).length === 0) return true
  }
  return false
}

/** Returns what did not hold. A sequence is `unfit` unless two of its lines succeed one by one. */
export async function playSequence(site: Site, sequence: Sequence): Promise<string[] | 'unfit'> {
  const { manner, candidates, length } = sequence
  const model = await playOneByOne(site, candidates, length)
  if (model.lines.length < 2 || model.hasFailedJob) return 'unfit'

  const { sent, state, faults } = await Trial.run(site, 'watched', async (trial) => ({
    sent: await typeTogether(trial, model.lines, sequence),
    state: describeState(trial.cluster),
    faults: await judgeAnswers(trial),
  }))

  const differences = manner === 'cancelled' ? [] : listDifferences(model.state, state)
  const isOtherOrder = manner === 'at once' && differences.length > 0 && (await matchesSomeOrder(site, sent, state))
  if (!isOtherOrder) faults.push(...differences.slice(0, 12))
  if (faults.length === 0) return []

  return [manner, ...sent.map(describeSent), ...faults]
}

/** Plays the first fit sequence of a seed. Returns what did not hold, with the command that repeats it. */
export async function playSeed(site: Site, seed: number): Promise<string[]> {
  const property = fc.asyncProperty(drawSequences(await loadCatalogue()), async (sequence) => {
    const faults = await playSequence(site, sequence).catch((error) => [String(error), JSON.stringify(sequence)])
    fc.pre(faults !== 'unfit')
    if (faults.length > 0) throw new Error(faults.join('\n    '))
  })

  // Four lines need no shrinking, which would take minutes.
  const { failed, errorInstance } = await fc.check(property, { seed, numRuns: 1, endOnFailure: true })
  return failed ? [`PROOF_SEED=${seed} npm test -- sequences.long -t 'seed ${seed}$'\n    ${errorInstance}`] : []
}
