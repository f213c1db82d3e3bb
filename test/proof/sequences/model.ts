/**
 * Works out how a sequence must end. The model is Quorum itself, given the lines one by one with a rest after each.
 *
 * The order of the lines is decided here, from what people typed and clicked. It never follows from what a card waits
 * for.
 */
import { describeState, hasFault, listDifferences, listSnapshots } from './judge.ts'
import type { Played } from './manners.ts'
import { danger, precaution } from './precautions.ts'
import { hasSucceeded, type Sent, type Site, Trial } from './trial.ts'

export interface Model {
  /** The lines that have succeeded. */
  lines: string[]
  /** Those of them that have asked a question. */
  askingLines: string[]
  state: string[]
  hasFailedJob: boolean
}

const rename = /^(?:vm|ct) set (\w+) name:(\w+)/
const snapshotDeletion = /^(?:vm|ct) delsnapshot /

async function playAlone(trial: Trial, line: string): Promise<Sent> {
  const sent = await trial.type(line)
  await trial.finish([sent])
  if (sent.message!.job) await trial.rest()
  return sent
}

/** Like the `check` of a command in fast-check's model-based tests, a refusal leaves the line out. */
export function playOneByOne(site: Site, candidates: readonly string[], length: number): Promise<Model> {
  return Trial.run(site, 'unwatched', async (trial) => {
    const model: Model = { lines: [], askingLines: [], state: [], hasFailedJob: false }
    for (const line of candidates) {
      if (model.lines.length === length) break

      const { message, answerNumber } = await playAlone(trial, line)
      if (hasSucceeded(message!)) model.lines.push(line)
      if (hasSucceeded(message!) && answerNumber !== undefined) model.askingLines.push(line)
      if (message!.state === 'failed' && message!.job) model.hasFailedJob = true
      // HA drops every request for a guest that it keeps failing to move, so further jobs would only run out of time.
      if (hasFault(trial.cluster)) return { ...model, hasFailedJob: true, state: describeState(trial.cluster) }
    }
    return { ...model, state: describeState(trial.cluster) }
  })
}

/** A question is about a guest, not its name. So a line that was asked before a rename may be carried out after it. */
function applyRename(line: string, renameLine: string): string {
  const [, oldName, newName] = rename.exec(renameLine) ?? []
  return oldName === undefined ? line : line.replace(oldName, newName!)
}

/**
 * Lines that have asked nothing keep their typed order. The others follow, each at its last Confirm, Approve or Cancel.
 */
const sortByRules = (sent: readonly Sent[]): Sent[] =>
  sent.toSorted((a, b) => (a.answerNumber ?? 0) - (b.answerNumber ?? 0))

/**
 * Plays one person's lines in the only order that the rules allow. A line that is refused while an earlier question is
 * open is held back, and tried again after each answer. The exception is a precaution, which never waits for a danger.
 *
 * A Confirm does not cover a snapshot that was taken after its question. If a line turns out to delete such a snapshot,
 * it must be refused, so the others are played again without it.
 */
async function playByRules(site: Site, sent: readonly Sent[]): Promise<{ state: string[]; heldBack: Set<Sent> }> {
  const outdated = new Set<Sent>()
  const result = await Trial.run(site, 'unwatched', async (trial) => {
    const takenSnapshots = new Map<Sent, string[]>()
    const openQuestions = new Set(sent.filter(({ answerNumber }) => answerNumber !== undefined))
    const succeeded = new Set<Sent>()
    const heldBack = new Set<Sent>()
    const waiting: Sent[] = []

    async function tryLine(one: Sent): Promise<void> {
      if (one.isCancelled || hasFault(trial.cluster)) return

      const index = sent.indexOf(one)
      const overtakers = one.answerNumber === undefined ? [] : sent.slice(index + 1).filter((l) => succeeded.has(l))
      const line = overtakers.reduce((text, later) => applyRename(text, later.line), one.line)
      const before = listSnapshots(trial.cluster)
      const { message } = await playAlone(trial, line)
      const after = listSnapshots(trial.cluster)

      const taken = after.filter((snapshot) => !before.includes(snapshot))
      takenSnapshots.set(one, taken)
      const newer = overtakers.flatMap((later) => takenSnapshots.get(later)!)
      const deletesNewer = newer.some((snapshot) => before.includes(snapshot) && !after.includes(snapshot))
      if (deletesNewer && snapshotDeletion.test(line)) outdated.add(one)

      if (hasSucceeded(message!)) succeeded.add(one)
      if (hasSucceeded(message!) || message!.job) return

      const questions = sent.slice(0, index).filter((earlier) => openQuestions.has(earlier))
      const guardsAgainstLoss = precaution.test(line) && questions.some((question) => danger.test(question.line))
      if (questions.length === 0 || guardsAgainstLoss) return

      heldBack.add(one)
      waiting.push(one)
    }

    for (const one of sortByRules(sent)) {
      const isAnswer = openQuestions.delete(one)
      const released = isAnswer ? waiting.splice(0) : []
      for (const next of [one, ...released]) await tryLine(next)
    }
    return { state: describeState(trial.cluster), heldBack }
  })
  if (outdated.size === 0) return result

  const withoutOutdated = sent.map((one) => (outdated.has(one) ? { ...one, isCancelled: true } : one))
  return playByRules(site, withoutOutdated)
}

/** Compares the end of one person's separate lines with the one order that the rules prescribe. */
export async function compareWithRules(site: Site, played: Played, state: string[], model: Model): Promise<string[]> {
  const order = sortByRules(played.sent)
  const isModelsOrder = order.every(({ line, isCancelled }, index) => line === model.lines[index] && !isCancelled)
  const expected = isModelsOrder ? { ...model, heldBack: new Set<Sent>() } : await playByRules(site, played.sent)

  // The model tries a line that asks only at its answer, so it cannot tell whether that line had to wait before.
  const faults = played.heldBack
    .filter((one) => one.answerNumber === undefined && !expected.heldBack.has(one))
    .map(({ line }) => `"${line}" waited for a question that it does not need`)
  faults.push(...listDifferences(expected.state, state))
  return faults.length === 0 ? [] : [`by the rules: ${order.map(({ line }) => line).join('; ')}`, ...faults]
}

function listOrders(lines: readonly string[]): string[][] {
  if (lines.length === 0) return [[]]
  return lines.flatMap((line, index) => listOrders(lines.toSpliced(index, 1)).map((rest) => [line, ...rest]))
}

function followRename(lines: readonly string[]): string[][] {
  const renameIndex = lines.findIndex((line) => rename.test(line))
  if (renameIndex < 0) return []
  return [lines.map((line, index) => (index > renameIndex ? applyRename(line, lines[renameIndex]!) : line))]
}

/**
 * Whether the lines of two people have ended as some order of them does. The order in which they ended is tried first.
 */
export async function matchesSomeOrder(site: Site, sent: readonly Sent[], state: readonly string[]): Promise<boolean> {
  const ended = sent.toSorted((a, b) => a.endedAtMs! - b.endedAtMs!).map(({ line }) => line)
  for (const order of listOrders(ended).flatMap((lines) => [lines, ...followRename(lines)])) {
    const model = await playOneByOne(site, order, order.length)
    if (listDifferences(model.state, state).length === 0) return true
  }
  return false
}
