/**
 * Acts out the different ways ("manners") in which users type a sequence of commands and answer Quorum's confirmation
 * questions. For example, in `typed ahead` the user types all commands without waiting and confirms each question as it
 * appears, while in `answered late` the questions stay open until the last command has been typed.
 *
 * play.ts calls `playInManner`, and then checks the resulting state of the cluster.
 */
import type { Sequence } from './draw.ts'
import { describeSent, hasEnded, isAsking, type Sent, type Trial } from './trial.ts'

export interface Played {
  /** Each command with the latest state of the chat message (card) that responds to it. */
  sent: Sent[]
  /** The commands that had to wait although nothing but open questions was pending when they were typed. */
  heldBack: Sent[]
  faults: string[]
}

/** How long a card may lag behind the work that it was waiting for. This is enough even on a busy machine. */
const catchUpMs = 60_000
/** How long a user takes to read a question, on the simulated clock. */
const readingSeconds = 2

/**
 * Types all commands without pausing, and confirms each question when it appears. In `at once`, two users take turns
 * and one confirmation is delayed. In `cancelled`, one command is cancelled.
 */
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

/**
 * Returns whether the command is waiting for an earlier one. A queued job has the same state, but a different title.
 */
const isWaiting = ({ message }: Sent): boolean => message?.state === 'queued' && message.title.startsWith('Waiting')

const hasOnlyCancel = ({ message }: Sent): boolean => (message?.actions ?? []).every(({ id }) => id === 'cancel')

/**
 * Waits, without answering anything, until only open questions and the commands waiting for them are left.
 * @returns a fault for each waiting card whose only button is then Cancel
 */
async function waitForStandstill(trial: Trial, sent: readonly Sent[]): Promise<string[]> {
  const listDeadEnds = (): Sent[] => sent.filter((command) => isWaiting(command) && hasOnlyCancel(command))
  let movedAtMs = Date.now()

  await trial.follow(sent, async () => {
    if (sent.every(hasEnded)) return true

    const isIdle = sent.every((command) => hasEnded(command) || isWaiting(command) || isAsking(command))
    const resuming = await Promise.all(sent.filter(isWaiting).map((command) => trial.isResuming(command, sent)))
    const isStandstill = isIdle && !resuming.includes(true) && sent.some(isAsking)
    if (!isStandstill) movedAtMs = Date.now()
    return isStandstill && (listDeadEnds().length === 0 || Date.now() - movedAtMs > catchUpMs)
  })
  return listDeadEnds().map(
    (command) => `only a question holds it, and it offers only Cancel: ${describeSent(command)}`,
  )
}

/**
 * Answers one question each time that nothing else is happening, not always the oldest. In `declined late`, the first
 * answer is Cancel. Returns the faults that `waitForStandstill` found.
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

/** Waits for the response to each command before typing the next, but answers questions only after the last command. */
async function typePastQuestions(trial: Trial, lines: readonly string[], sequence: Sequence): Promise<Played> {
  const played: Played = { sent: [], heldBack: [], faults: [] }
  for (const line of lines) {
    const typed = await trial.type(line)
    played.sent.push(typed)
    played.faults.push(...(await waitForStandstill(trial, played.sent)))
    if (isWaiting(typed)) played.heldBack.push(typed)
    // Proxmox's snapshot times are in whole seconds, so don't type the next command in the same second as this
    // question.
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

/** Plays the commands in the sequence's manner, and returns when all have finished and the cluster has settled. */
export async function playInManner(trial: Trial, lines: readonly string[], sequence: Sequence): Promise<Played> {
  const played = await players[sequence.manner](trial, lines, sequence)
  await trial.rest()
  return played
}
