/** The ways in which people type the lines of a sequence and answer their questions. */
import type { Sequence } from './draw.ts'
import { describeSent, hasEnded, isAsking, type Sent, type Trial } from './trial.ts'

export interface Played {
  sent: Sent[]
  /** The lines that waited although only questions were open when they were typed. */
  heldBack: Sent[]
  faults: string[]
}

/** A card may lag behind the work that it has waited for. This is long enough for it to catch up on a busy machine. */
const catchUpMs = 10_000
/** How long a person reads a question, on the cluster's clock. */
const readingSeconds = 2

/** Types all lines without a pause, and confirms each question when it appears. */
async function typeWithoutPause(trial: Trial, lines: readonly string[], { manner, click }: Sequence): Promise<Played> {
  const sent: Sent[] = []
  for (const [index, line] of lines.entries())
    sent.push(await trial.type(line, manner === 'at once' && index % 2 === 1 ? 'web:luis' : 'web:ana'))

  const chosen = sent[click.index % sent.length]!
  if (manner === 'at once') chosen.ticksToConfirm = click.afterTicks

  let tickCount = 0
  await trial.finish(sent, async () => {
    const canCancel = chosen.message?.actions?.some(({ id }) => id === 'cancel')
    if (manner === 'cancelled' && canCancel && tickCount++ === click.afterTicks) await trial.cancel(chosen)
  })
  return { sent, heldBack: [], faults: [] }
}

/** A job in the queue has the same state, but its own title. */
const isWaiting = ({ message }: Sent): boolean => message?.state === 'queued' && message.title.startsWith('Waiting')

const hasOnlyCancel = ({ message }: Sent): boolean => (message?.actions ?? []).every(({ id }) => id === 'cancel')

/**
 * Answers nothing, and returns when no work is left but questions and the lines behind them.
 * @returns a fault for each waiting card that then has Cancel as its only way out
 */
async function waitForStandstill(trial: Trial, sent: readonly Sent[]): Promise<string[]> {
  const listDeadEnds = (): Sent[] => sent.filter((one) => isWaiting(one) && hasOnlyCancel(one))
  let movedAtMs = Date.now()

  await trial.follow(sent, () => {
    if (sent.every(hasEnded)) return true

    const isIdle = sent.every((one) => hasEnded(one) || isWaiting(one) || isAsking(one))
    const isStandstill = isIdle && sent.some(isAsking)
    if (!isStandstill) movedAtMs = Date.now()
    return isStandstill && (listDeadEnds().length === 0 || Date.now() - movedAtMs > catchUpMs)
  })
  return listDeadEnds().map((one) => `only a question holds it, and it offers only Cancel: ${describeSent(one)}`)
}

/**
 * Answers one question at each standstill, not always the oldest. In the manner `declined late`, the first answer is
 * Cancel.
 */
async function answerOneByOne(trial: Trial, sent: readonly Sent[], { manner, click }: Sequence): Promise<string[]> {
  const faults: string[] = []
  for (let answerCount = 0; ; answerCount++) {
    faults.push(...(await waitForStandstill(trial, sent)))
    const questions = sent.filter(isAsking)
    if (questions.length === 0) return faults

    const question = questions[click.index % questions.length]!
    if (manner === 'declined late' && answerCount === 0) await trial.cancel(question)
    else await trial.agree(question)
  }
}

/** Reads the answer to each line before typing the next, but leaves all questions open until the last line is typed. */
async function typePastQuestions(trial: Trial, lines: readonly string[], sequence: Sequence): Promise<Played> {
  const played: Played = { sent: [], heldBack: [], faults: [] }
  for (const line of lines) {
    const typed = await trial.type(line)
    played.sent.push(typed)
    played.faults.push(...(await waitForStandstill(trial, played.sent)))
    if (isWaiting(typed)) played.heldBack.push(typed)
    // Proxmox dates a snapshot in whole seconds, so the next line must not fall into the second of this question.
    if (isAsking(typed)) await trial.cluster.clock.advance(readingSeconds)
  }

  played.faults.push(...(await answerOneByOne(trial, played.sent, sequence)))
  return played
}

async function pasteBlock(trial: Trial, lines: readonly string[], sequence: Sequence): Promise<Played> {
  const sent = await trial.paste(lines)
  return { sent, heldBack: [], faults: await answerOneByOne(trial, sent, sequence) }
}

const players: Record<Sequence['manner'], typeof pasteBlock> = {
  'typed ahead': typeWithoutPause,
  'at once': typeWithoutPause,
  cancelled: typeWithoutPause,
  pasted: pasteBlock,
  'answered late': typePastQuestions,
  'declined late': typePastQuestions,
}

/** Returns when all lines have ended and the cluster has come to rest. */
export async function playInManner(trial: Trial, lines: readonly string[], sequence: Sequence): Promise<Played> {
  const played = await players[sequence.manner](trial, lines, sequence)
  await trial.rest()
  return played
}
