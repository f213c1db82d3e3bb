/**
 * Computes the progress that a running job shows: a counter such as "2 of 4", a percentage and a label. Steps, parts
 * and rounds are weighted equally, however long they take.
 *
 * Progress never goes backwards. If a worker repeats a step, returns to an earlier one or is replayed, only the label
 * changes. The bar stays where it was, even across processes, until the job gets further.
 */
import type { Progress } from '../../core/message.ts'

/** A position in a sequence, such as step 2 of 4. `n` counts from 1. */
export interface Position {
  n: number
  of: number
}

export interface CurrentStep {
  label: string
  /** The step's position among the steps of its worker. */
  position: Position
  /** The part or round that the step belongs to, if the job has any. The counter then shows it instead of the step. */
  partOrRound: Position | undefined
}

export class JobProgress {
  #shown: Progress | undefined
  #actualPercent: number | undefined

  /** @param shownEarlier the last progress that an earlier attempt at this job showed */
  constructor(shownEarlier: Progress | undefined) {
    this.#shown = shownEarlier
  }

  /** What to display. Undefined before the job's first step. */
  get shown(): Progress | undefined {
    return this.#shown
  }

  /** The job's percentage according to the step that is actually running. It can be lower than the one shown. */
  get actualPercent(): number | undefined {
    return this.#actualPercent
  }

  /** @param stepPercent how much of the step is done, if its Proxmox task reports that */
  reportStep({ label, position, partOrRound }: CurrentStep, stepPercent?: number): void {
    const doneOfSteps = fractionDone(position, (stepPercent ?? 0) / 100)
    const doneOfJob = partOrRound ? fractionDone(partOrRound, doneOfSteps) : doneOfSteps
    const counter = partOrRound ?? position

    const progress: Progress = { step: counter.n, of: counter.of, percent: toPercent(doneOfJob), label }
    if (stepPercent !== undefined && stepPercent < 100) progress.stepPercent = stepPercent
    this.#advance(progress)
  }

  /** Counts parts that run in parallel. With 2 of 3 finished, the counter shows "3 of 3" and the bar 67%. */
  reportFinishedParts(label: string, finishedCount: number, partCount: number): void {
    const step = Math.min(finishedCount + 1, partCount)
    this.#advance({ step, of: partCount, percent: toPercent(finishedCount / partCount), label })
  }

  /** Shows `next`, but keeps the displayed counter and percentage if `next` is behind them. */
  #advance(next: Progress): void {
    const shown = this.#shown
    this.#actualPercent = next.percent
    if (shown && isBehind(next, shown)) {
      this.#shown = { ...next, step: shown.step, of: shown.of, percent: shown.percent ?? 0 }
    } else {
      this.#shown = next
    }
  }
}

/** Returns how much of a sequence is done. For example, halfway through part 2 of 4 is (1 + 0.5) / 4. */
function fractionDone({ n, of }: Position, fractionOfCurrent: number): number {
  const finishedCount = n - 1
  return (finishedCount + fractionOfCurrent) / of
}

const toPercent = (fraction: number): number => Math.round(fraction * 100)

/** Returns whether `next` is behind `shown`. If both round to the same percentage, compares the counters. */
function isBehind(next: Progress, shown: Progress): boolean {
  const gainedPercent = (next.percent ?? 0) - (shown.percent ?? 0)
  if (gainedPercent !== 0) return gainedPercent < 0
  return next.of === shown.of && next.step < shown.step
}
