/**
 * The card of a running job: its current step, its percentage, the fields that the worker adds, and the last lines of
 * its Proxmox task. run.ts and its helpers update it; job-end.ts calls `end` and writes the result in its place.
 *
 * Updates are throttled: callers change the state as often as they like, and a timer sends the newest to the outbox.
 * After a crash, the worker rebuilds the state as it passes through its steps again.
 *
 * The progress never goes backwards. When a worker repeats a step, returns to an earlier one or is replayed, only the
 * label changes. The bar stays where it was, even across processes, until the job gets further.
 *
 * A job can consist of parts (child jobs). The card shows the steps of the current part, or a count of parallel parts.
 */
import { type Card, CardStage } from '../../core/cards/outbox.ts'
import { type Reply, routeReply } from '../../core/cards/replies.ts'
import type { Field, Message, Progress } from '../../core/message.ts'
import { steadyNow } from '../../core/time.ts'
import type { WorkerStrings } from '../../core/worker.ts'
import { parseStep } from './journal.ts'
import type { RunPorts } from './run-options.ts'
import { type JobRecord, jobCard, type View } from './runs.ts'

/** The card of a running job changes at most this often. Chat platforms have limits of their own. */
const updateIntervalMs = 400
const shownLogLines = 5
/** The outbox ignores an edit with a lower `order` than the stored one, and earlier releases stored a timestamp there. */
const lastCallWins = Number.MAX_SAFE_INTEGER

export class RunCard {
  /** The part that runs now, counted from 1, while parts run one after the other. */
  part: { n: number; of: number; strings: WorkerStrings } | undefined
  /** The texts of the parts that have begun, so that the leftovers can name the steps of an earlier part. */
  readonly stringsByPart = new Map<number, WorkerStrings>()
  /** The round that runs now, counted from 1, in a job that goes through its steps once for each node or guest. */
  round: { n: number; of: number } | undefined
  readonly #record: JobRecord
  readonly #strings: WorkerStrings
  readonly #ports: RunPorts
  readonly #addedFields = new Map<string, Field>()
  #progress: Progress | undefined
  /** The percentage of the current step's own position, which can be behind the one that is shown. */
  #currentPercent: number | undefined
  #log: string[] = []
  #note: string | undefined
  #cancelNotice: string | undefined
  #updatedAtMs = 0
  #timer: NodeJS.Timeout | undefined
  #hasEnded = false
  #hasParallelParts = false

  /** @param shownProgress what an earlier attempt at this job has shown last */
  constructor(record: JobRecord, strings: WorkerStrings, ports: RunPorts, shownProgress?: Progress) {
    this.#progress = shownProgress
    this.#record = record
    this.#strings = strings
    this.#ports = ports
  }

  /** The texts for refusals, with those of the current part first. */
  get errors(): WorkerStrings['errors'] {
    return { ...this.#strings.errors, ...this.part?.strings.errors }
  }

  get progress(): Progress | undefined {
    return this.#progress
  }

  /** One line of text under the title. */
  get note(): string | undefined {
    return this.#note
  }

  set note(note: string | undefined) {
    this.#note = note
    this.#scheduleUpdate()
  }

  /** Replaces the button Cancel with what the cancel does. */
  showCancel(notice: string): void {
    this.#cancelNotice = notice
    this.#scheduleUpdate()
  }

  /** The label of a stored step, such as `2/apply#3`. */
  labelOf = (step: string): string => {
    const { part, name } = parseStep(step)
    return (this.stringsByPart.get(part) ?? this.#strings).steps[name] ?? name
  }

  /** Shows how many parallel parts have ended. Until all have, their own steps are hidden, or the card would flicker. */
  showCount(step: string, ended: number, of: number): void {
    this.#hasParallelParts = ended < of
    const label = this.#strings.steps[step] ?? step
    this.#advance({ step: Math.min(ended + 1, of), of, percent: Math.round((ended / of) * 100), label })
    this.#scheduleUpdate()
  }

  showStep(step: string): void {
    if (this.#hasParallelParts) return
    const progress = this.#progressAt(step, 0)
    if (this.#progress?.label !== progress.label) this.#log = []
    this.#advance(progress)
    this.#scheduleUpdate()
  }

  /** Shows how far the Proxmox task of a step is. */
  showTask(step: string, percent: number | undefined, log: string[]): void {
    if (this.#hasParallelParts) return
    const earlierPercent = this.#currentPercent
    const progress = this.#progressAt(step, percent ?? 0)
    if (percent !== undefined && percent < 100) progress.stepPercent = percent
    this.#advance(progress)
    this.#log = log.slice(-shownLogLines)
    // A job fails after five starts without progress. A long task that advances must survive more restarts than that.
    if (progress.percent !== earlierPercent) this.#ports.runs.resetStarts(this.#record.id).catch(() => {})
    this.#scheduleUpdate()
  }

  /** Adds fields, or changes those of the same name. */
  addFields(fields: Field[]): void {
    for (const field of fields) this.#addedFields.set(field.name, field)
    this.#scheduleUpdate()
  }

  /** The result of a finished part refreshes the fields that it has shown while it ran, and adds no others. */
  updateFields(fields: Field[]): void {
    this.addFields(fields.filter(({ name }) => this.#addedFields.has(name)))
  }

  /** All fields: those of the plan, then those of the run. A field of the same name is changed in its place. */
  fields(more: Field[] = []): Field[] {
    // A map by name would lose all but one of the plan's warnings, which share a name.
    const fields = [...this.#record.shows]
    for (const field of [...this.#addedFields.values(), ...more]) {
      const index = fields.findIndex(({ name }) => name === field.name)
      if (index < 0) fields.push(field)
      else fields[index] = field
    }
    return fields
  }

  /** Posts a reply to the card. Its key contains `name`, so a second call, as after a crash, edits the same reply. */
  async postInThread(name: string, message: Reply, { isReminder = false } = {}): Promise<void> {
    const { id, card, target, thread = card, language, requester } = this.#record
    const line: Card = {
      key: `${card}.${id}.${name}`,
      target,
      thread,
      language,
      order: lastCallWins,
      message: { ...message, job: id, thread },
    }
    if (message.state === 'waiting' && !isReminder) line.mentions = [requester]

    // Slack and Discord get no reply that is only for programs, and there replies with one `topic` share a message.
    const routed = routeReply(line)
    if (routed) await this.#ports.outbox.put(routed)
  }

  /** Stops all updates, even a scheduled one, which could show a job as running after it has gone back to waiting. */
  end(): void {
    this.#hasEnded = true
    clearTimeout(this.#timer)
  }

  /** Shows `next`, but keeps the step number and the percentage that are shown if `next` is behind them. */
  #advance(next: Progress): void {
    const shown = this.#progress
    this.#currentPercent = next.percent
    if (shown && isBehind(next, shown)) {
      this.#progress = { ...next, step: shown.step, of: shown.of, percent: shown.percent ?? 0 }
    } else {
      this.#progress = next
    }
  }

  /** Returns the job's progress when a step is `stepPercent` done. All steps, parts and rounds weigh the same. */
  #progressAt(step: string, stepPercent: number): Progress {
    const { part } = this
    // A worker lists the labels of its steps in their order. The steps of part 2 arrive as `2/name`.
    const labels = (part?.strings ?? this.#strings).steps
    const name = part ? step.slice(step.indexOf('/') + 1) : step
    const label = labels[name] ?? name

    const names = Object.keys(labels)
    const index = Math.max(0, names.indexOf(name))
    const share = (index + stepPercent / 100) / names.length
    const section = part ?? this.round
    if (!section) return { step: index + 1, of: names.length, percent: Math.round(share * 100), label }

    const percent = Math.round(((section.n - 1 + share) / section.of) * 100)
    return { step: section.n, of: section.of, percent, label }
  }

  /** A timer that is already set will send this change too, since it reads the state only when it fires. */
  #scheduleUpdate(): void {
    if (this.#hasEnded || this.#timer) return
    const delayMs = Math.max(0, this.#updatedAtMs + updateIntervalMs - steadyNow())
    this.#timer = setTimeout(() => {
      this.#timer = undefined
      this.#updatedAtMs = steadyNow()
      this.#publish().catch(() => {}) // The next update or the result makes up for a lost one.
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

    // `job list` and `job show` read the view, not the card.
    const view: View = { state: 'running' }
    if (this.#progress) view.progress = this.#progress

    await this.#ports.runs.setView(this.#record.id, view)
    await this.#ports.outbox.put(jobCard(this.#record, CardStage.running, message))
  }
}

/** Two positions can be rounded to the same percentage, so the step numbers decide in that case. */
function isBehind(next: Progress, shown: Progress): boolean {
  const gainedPercent = (next.percent ?? 0) - (shown.percent ?? 0)
  if (gainedPercent !== 0) return gainedPercent < 0
  return next.of === shown.of && next.step < shown.step
}
