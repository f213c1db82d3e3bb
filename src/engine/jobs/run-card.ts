/**
 * The chat card of a running job. It shows the current step, the percentage, any fields that the worker adds, and the
 * last log lines of the Proxmox task. run.ts and its helpers update it, and job-end.ts calls `end` and replaces it with
 * the result.
 *
 * Updates are throttled: callers can change the state as often as they like, and a timer sends the latest state to the
 * outbox. After a crash, the state is rebuilt as the worker passes through its steps again.
 *
 * Progress never goes backwards. If a worker repeats a step, returns to an earlier one or is replayed, only the label
 * changes. The bar stays where it was, even across processes, until the job gets further.
 *
 * If a job consists of parts (child jobs), the card shows the steps of the current part, or a count if they run in
 * parallel.
 */
import { type Card, CardStage } from '../../core/cards/outbox.ts'
import { type Reply, routeReply } from '../../core/cards/replies.ts'
import type { Field, Message, Progress } from '../../core/message.ts'
import { steadyNow } from '../../core/time.ts'
import type { Worker, WorkerStrings } from '../../core/worker.ts'
import { parseStep } from './journal.ts'
import type { RunPorts } from './run-options.ts'
import { type JobRecord, jobCard, type View } from './runs.ts'

/** The minimum time between two updates of the card. The chat platforms apply their own rate limits on top. */
const updateIntervalMs = 400
const shownLogLines = 5
/**
 * A `stage` value with which the latest write always wins, because the outbox only ignores an edit whose `stage` is
 * lower than the stored one.
 */
const lastCallWins = Number.MAX_SAFE_INTEGER

type WorkerSteps = Pick<Worker, 'steps' | 'text'>

export class RunCard {
  /** The current part, numbered from 1. Only set while parts run sequentially. */
  part: { n: number; of: number; worker: WorkerSteps } | undefined
  /** The texts of each part that has started, so that a report of leftovers can label the steps of earlier parts. */
  readonly stringsByPart = new Map<number, WorkerStrings>()
  /** The current round, numbered from 1, in a job that repeats its steps for each node or guest. */
  round: { n: number; of: number } | undefined
  readonly #record: JobRecord
  readonly #worker: WorkerSteps
  readonly #strings: WorkerStrings
  readonly #ports: RunPorts
  readonly #addedFields = new Map<string, Field>()
  #progress: Progress | undefined
  /** The job's percentage according to the step that is actually running. It can be lower than the one shown. */
  #currentPercent: number | undefined
  #log: string[] = []
  #note: string | undefined
  #cancelNotice: string | undefined
  #updatedAtMs = 0
  #timer: NodeJS.Timeout | undefined
  #hasEnded = false
  #hasParallelParts = false

  /** @param shownProgress the last progress that an earlier attempt at this job showed */
  constructor(record: JobRecord, worker: WorkerSteps, ports: RunPorts, shownProgress?: Progress) {
    this.#progress = shownProgress
    this.#record = record
    this.#worker = worker
    this.#strings = this.#stringsOf(worker)
    this.#ports = ports
  }

  /** The texts for user errors. Those of the current part override the job's. */
  get errors(): WorkerStrings['errors'] {
    if (!this.part) return this.#strings.errors
    return { ...this.#strings.errors, ...this.#stringsOf(this.part.worker).errors }
  }

  get progress(): Progress | undefined {
    return this.#progress
  }

  /** A line of text shown under the title. */
  get note(): string | undefined {
    return this.#note
  }

  set note(note: string | undefined) {
    this.#note = note
    this.#scheduleUpdate()
  }

  /** Replaces the Cancel button with a notice that says what the cancellation will do. */
  showCancel(notice: string): void {
    this.#cancelNotice = notice
    this.#scheduleUpdate()
  }

  /** Returns the display label for a stored step ID such as `2/apply#3` (part 2, step `apply`, key 3). */
  labelOf = (step: string): string => {
    const { part, name } = parseStep(step)
    return (this.stringsByPart.get(part) ?? this.#strings).steps[name] ?? name
  }

  /** Shows how many parallel parts have finished. Their own steps stay hidden until all have, to avoid flicker. */
  showCount(step: string, finishedCount: number, of: number): void {
    this.#hasParallelParts = finishedCount < of
    const label = this.#strings.steps[step] ?? step
    this.#advance({ step: Math.min(finishedCount + 1, of), of, percent: Math.round((finishedCount / of) * 100), label })
    this.#scheduleUpdate()
  }

  showStep(step: string): void {
    if (this.#hasParallelParts) return
    const progress = this.#progressAt(step, 0)
    // Clear the log lines when a different step begins.
    if (this.#progress?.label !== progress.label) this.#log = []
    this.#advance(progress)
    this.#scheduleUpdate()
  }

  /** Shows the progress and the last log lines of a step's Proxmox task. */
  showTask(step: string, percent: number | undefined, log: string[]): void {
    if (this.#hasParallelParts) return
    const earlierPercent = this.#currentPercent
    const progress = this.#progressAt(step, percent ?? 0)
    if (percent !== undefined && percent < 100) progress.stepPercent = percent
    this.#advance(progress)
    this.#log = log.slice(-shownLogLines)
    // Reset the start counter whenever the task advances. A job fails after five starts without progress, and a long
    // task must survive more restarts than that.
    if (progress.percent !== earlierPercent) this.#ports.runs.resetStarts(this.#record.id).catch(() => {})
    this.#scheduleUpdate()
  }

  /** Adds fields to the card, replacing any that were added before under the same name. */
  addFields(fields: Field[]): void {
    for (const field of fields) this.#addedFields.set(field.name, field)
    this.#scheduleUpdate()
  }

  /** Updates the fields that have already been added and ignores the rest. Used for the result of a finished part. */
  updateFields(fields: Field[]): void {
    this.addFields(fields.filter(({ name }) => this.#addedFields.has(name)))
  }

  /** Returns the plan's fields, then the added ones and `extraFields`. A repeated name replaces the earlier field. */
  fields(extraFields: Field[] = []): Field[] {
    // Use an array, because the plan's warnings all share one name and a map would keep only one of them.
    const fields = [...this.#record.shows]
    for (const field of [...this.#addedFields.values(), ...extraFields]) {
      const index = fields.findIndex(({ name }) => name === field.name)
      if (index < 0) fields.push(field)
      else fields[index] = field
    }
    return fields
  }

  /** Posts a reply in the card's thread. Calling it again with the same `name`, as after a crash, edits that reply. */
  async postInThread(name: string, message: Reply, { isReminder = false } = {}): Promise<void> {
    const { id, card, target, thread = card, language, requester } = this.#record
    const replyCard: Card = {
      key: `${card}.${id}.${name}`,
      target,
      thread,
      language,
      stage: lastCallWins,
      message: { ...message, job: id },
    }
    // Mention the requester when the job is waiting for them to act, but not again in reminders.
    if (message.state === 'waiting' && !isReminder) replyCard.mentions = [requester]

    // In Slack and Discord, replies with the same `topic` share a message.
    await this.#ports.outbox.put(routeReply(replyCard))
  }

  /** Stops all updates, including a pending one that could show the job as running when it is waiting again. */
  end(): void {
    this.#hasEnded = true
    clearTimeout(this.#timer)
  }

  #stringsOf(worker: WorkerSteps): WorkerStrings {
    return worker.text[this.#record.language] as WorkerStrings
  }

  /** Shows `next`, but keeps the displayed step number and percentage if `next` is behind them. */
  #advance(next: Progress): void {
    const shown = this.#progress
    this.#currentPercent = next.percent
    if (shown && isBehind(next, shown)) {
      this.#progress = { ...next, step: shown.step, of: shown.of, percent: shown.percent ?? 0 }
    } else {
      this.#progress = next
    }
  }

  /** Returns the job's progress when a step is `stepPercent` done. Steps, parts and rounds are weighted equally. */
  #progressAt(step: string, stepPercent: number): Progress {
    const { part } = this
    const worker = part?.worker ?? this.#worker
    // The steps of a part have its number as a prefix, as in `2/name`.
    const name = part ? step.slice(step.indexOf('/') + 1) : step
    const label = this.#stringsOf(worker).steps[name] ?? name

    const names = worker.steps
    const index = Math.max(0, names.indexOf(name))
    const doneFraction = (index + stepPercent / 100) / names.length
    // In a job with parts or rounds, count those instead of steps. Halfway through part 2 of 4 is (1 + 0.5) / 4 = 38%.
    const section = part ?? this.round
    if (!section) return { step: index + 1, of: names.length, percent: Math.round(doneFraction * 100), label }

    const percent = Math.round(((section.n - 1 + doneFraction) / section.of) * 100)
    return { step: section.n, of: section.of, percent, label }
  }

  /** Schedules a throttled update. A timer that is already set reads the state when it fires, so it is enough. */
  #scheduleUpdate(): void {
    if (this.#hasEnded || this.#timer) return
    const delayMs = Math.max(0, this.#updatedAtMs + updateIntervalMs - steadyNow())
    this.#timer = setTimeout(() => {
      this.#timer = undefined
      this.#updatedAtMs = steadyNow()
      this.#publish().catch(() => {}) // The next update or the result will replace a lost update.
    }, delayMs)
  }

  async #publish(): Promise<void> {
    const strings = this.#ports.strings[this.#record.language]
    const message: Message = { title: this.#record.title, state: 'running', fields: this.fields() }
    const lines = [this.#cancelNotice, this.#note].filter((line) => line !== undefined)
    if (this.#cancelNotice === undefined) message.actions = [{ id: 'cancel', label: strings.actions.cancel }]
    if (lines.length > 0) message.text = lines.join('\n')
    if (this.#progress) message.progress = this.#progress
    if (this.#log.length > 0) message.log = this.#log

    // Also store the progress in the job's view, which is what `job list` and `job show` read.
    const view: View = { state: 'running' }
    if (this.#progress) view.progress = this.#progress

    await this.#ports.runs.setView(this.#record.id, view)
    await this.#ports.outbox.put(jobCard(this.#record, CardStage.running, message))
  }
}

/** Returns whether `next` is behind `shown`. If both round to the same percentage, compares the step numbers. */
function isBehind(next: Progress, shown: Progress): boolean {
  const gainedPercent = (next.percent ?? 0) - (shown.percent ?? 0)
  if (gainedPercent !== 0) return gainedPercent < 0
  return next.of === shown.of && next.step < shown.step
}
