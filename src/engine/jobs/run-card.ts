/**
 * The chat card of a running job. It shows the current step, the percentage and any fields that the worker adds. The
 * task's log is behind a button. run.ts and its helpers update it, and job-end.ts calls `end` and replaces it with the
 * result.
 *
 * Updates are throttled: callers can change the state as often as they like, and a timer sends the latest state to the
 * outbox. After a crash, the state is rebuilt as the worker passes through its steps again.
 *
 * If a job consists of parts (child jobs), the card shows the steps of the current part, or a count if they run in
 * parallel. job-progress.ts computes the numbers.
 */
import { asDetail } from '../../core/cards/marks.ts'
import { type Card, CardStage } from '../../core/cards/outbox.ts'
import { type Reply, routeReply } from '../../core/cards/replies.ts'
import type { Action, Field, Message, Progress } from '../../core/message.ts'
import type { Strings } from '../../core/ports.ts'
import { steadyNow } from '../../core/time.ts'
import type { Worker, WorkerStrings } from '../../core/worker.ts'
import { type CurrentStep, JobProgress, type Position } from './job-progress.ts'
import { type JobRecord, type JobStatus, jobCard } from './job-store.ts'
import { parseStep } from './journal.ts'
import type { RunPorts } from './run-options.ts'

/** The minimum time between two updates of the card. The chat platforms apply their own rate limits on top. */
const updateIntervalMs = 400
/** The longest value of a plan's field that is shown in small print. */
const maxDetailLength = 60
/**
 * The `stage` of every reply in the card's thread. The outbox only ignores an edit whose `stage` is lower than the
 * stored one, so with the highest possible value the latest edit always wins.
 */
const replyStage = Number.MAX_SAFE_INTEGER

type WorkerSteps = Pick<Worker, 'steps' | 'text'>

/** Builds one of the buttons that act on the card's own job. */
export function createJobButton(id: 'cancel' | 'retry' | 'log', { actions }: Strings): Action {
  const button: Action = { id, label: actions[id] }
  if (id !== 'log') button.offeredTo = { role: 'operator' }
  return button
}

export class RunCard {
  readonly #record: JobRecord
  readonly #worker: WorkerSteps
  readonly #strings: WorkerStrings
  readonly #ports: RunPorts
  readonly #addedFields = new Map<string, Field>()
  readonly #progress: JobProgress
  /** The texts of each part that has started, so that a report of leftovers can label the steps of earlier parts. */
  readonly #stringsByPart = new Map<number, WorkerStrings>()
  /** The current part. Only set while parts run sequentially. */
  #part: { position: Position; worker: WorkerSteps } | undefined
  /** The current round, in a job that repeats its steps for each node or guest. */
  #round: Position | undefined
  #hasTask = false
  #note: string | undefined
  #cancelText: string | undefined
  #updatedAtMs = 0
  #timer: NodeJS.Timeout | undefined
  #hasEnded = false
  #hasParallelParts = false

  /** @param shownProgress the last progress that an earlier attempt at this job showed */
  constructor(record: JobRecord, worker: WorkerSteps, ports: RunPorts, shownProgress?: Progress) {
    this.#progress = new JobProgress(shownProgress)
    this.#record = record
    this.#worker = worker
    this.#strings = this.#stringsOf(worker)
    this.#ports = ports
  }

  /** The texts for user errors. Those of the current part override the job's. */
  get errors(): WorkerStrings['errors'] {
    if (!this.#part) return this.#strings.errors
    return { ...this.#strings.errors, ...this.#stringsOf(this.#part.worker).errors }
  }

  get progress(): Progress | undefined {
    return this.#progress.shown
  }

  /** A line of text shown under the title. */
  get note(): string | undefined {
    return this.#note
  }

  set note(note: string | undefined) {
    this.#note = note
    this.#scheduleUpdate()
  }

  /** Replaces the Cancel button with a text that says what the cancellation will do. */
  showCancel(text: string): void {
    this.#cancelText = text
    this.#scheduleUpdate()
  }

  /** Returns the display label for a stored step ID such as `2/apply#3` (part 2, step `apply`, key 3). */
  labelOf = (step: string): string => {
    const { part, name } = parseStep(step)
    return (this.#stringsByPart.get(part) ?? this.#strings).steps[name] ?? name
  }

  /** Remembers the texts of part `n`, so that `labelOf` can label its steps. */
  registerPart(n: number, worker: WorkerSteps): void {
    this.#stringsByPart.set(n, this.#stringsOf(worker))
  }

  /** Treats all steps as those of this part, until `endPart` is called. Only for parts that run sequentially. */
  beginPart(position: Position, worker: WorkerSteps): void {
    this.#part = { position, worker }
  }

  endPart(): void {
    this.#part = undefined
  }

  /** Counts rounds instead of steps from the next step on. */
  beginRound(round: Position): void {
    this.#round = round
  }

  /** Shows how many parallel parts have finished. Their own steps stay hidden until all have, to avoid flicker. */
  showCount(step: string, finishedCount: number, partCount: number): void {
    this.#hasParallelParts = finishedCount < partCount
    const label = this.#strings.steps[step] ?? step
    this.#progress.reportFinishedParts(label, finishedCount, partCount)
    this.#scheduleUpdate()
  }

  showStep(step: string): void {
    if (this.#hasParallelParts) return

    this.#progress.reportStep(this.#locateStep(step))
    this.#scheduleUpdate()
  }

  /** Shows the progress of a step's Proxmox task. */
  showTask(step: string, percent: number | undefined): void {
    if (this.#hasParallelParts) return

    const earlierPercent = this.#progress.actualPercent
    this.#progress.reportStep(this.#locateStep(step), percent)
    this.#hasTask = true

    // Reset the start counter whenever the task advances. A job fails after five starts without progress, and a long
    // task must survive more restarts than that.
    const hasAdvanced = this.#progress.actualPercent !== earlierPercent
    if (hasAdvanced) this.#ports.jobStore.resetStarts(this.#record.id).catch(() => {})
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

  /**
   * Returns the plan's fields, then the added ones and `extraFields`. A repeated name replaces the earlier field. The
   * plan's short facts are details, so that they take one line and leave the room to warnings and results.
   */
  fields(extraFields: Field[] = []): Field[] {
    const { warning } = this.#ports.strings[this.#record.language].common
    const isShortFact = ({ name, value, tone }: Field): boolean =>
      name !== warning && tone === undefined && value.length <= maxDetailLength && !value.includes('\n')

    // Use an array, because the plan's warnings all share one name and a map would keep only one of them.
    const fields = this.#record.shows.map((field) => (isShortFact(field) ? asDetail(field) : field))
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
      stage: replyStage,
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
    return worker.text[this.#record.language]
  }

  /** Returns a step's label and where it stands in the job. A step that the worker doesn't list counts as its first. */
  #locateStep(step: string): CurrentStep {
    const worker = this.#part?.worker ?? this.#worker
    // The steps of a part have its number as a prefix, as in `2/name`.
    const name = this.#part ? step.slice(step.indexOf('/') + 1) : step
    const index = Math.max(0, worker.steps.indexOf(name))

    return {
      label: this.#stringsOf(worker).steps[name] ?? name,
      position: { n: index + 1, of: worker.steps.length },
      partOrRound: this.#part?.position ?? this.#round,
    }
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
    const message = this.#buildMessage()
    // Also store the progress in the job's status, which is what `job list` and `job show` read.
    const status: JobStatus = { state: 'running' }
    if (message.progress) status.progress = message.progress

    await this.#ports.jobStore.setStatus(this.#record.id, status)
    await this.#ports.outbox.put(jobCard(this.#record, CardStage.running, message))
  }

  #buildMessage(): Message {
    const strings = this.#ports.strings[this.#record.language]
    const textLines = [this.#cancelText, this.#note].filter((line) => line !== undefined)

    const message: Message = { title: this.#record.title, state: 'running', fields: this.fields() }
    const buttons: Action[] = []
    if (this.#cancelText === undefined) buttons.push(createJobButton('cancel', strings))
    if (this.#hasTask) buttons.push(createJobButton('log', strings))
    if (buttons.length > 0) message.actions = buttons
    if (textLines.length > 0) message.text = textLines.join('\n')
    if (this.progress) message.progress = this.progress
    return message
  }
}
