/**
 * The card of a running job: the chat message that shows its current step, its percentage, the fields that the worker
 * adds, and the last lines of its Proxmox task.
 *
 * Callers change the state here as often as they like, and a timer sends the newest state to the outbox. None of this
 * state is stored: after a crash, the worker rebuilds it as it passes through its steps again.
 *
 * A job can consist of parts (child jobs). The card shows the steps of the current part, or a count while parts run in
 * parallel.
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
/** A state replaces one of the same order. Earlier releases stored the time as the order, and this is above any time. */
const lastCallWins = Number.MAX_SAFE_INTEGER

export class RunCard {
  /** The texts of the parts that have begun, by their numbers. */
  readonly stringsByPart = new Map<number, WorkerStrings>()
  readonly #record: JobRecord
  readonly #strings: WorkerStrings
  readonly #ports: RunPorts
  readonly #stepNames: string[]
  readonly #addedFields = new Map<string, Field>()
  #part: { n: number; of: number; strings: WorkerStrings; steps: string[] } | undefined
  #progress: Progress | undefined
  #log: string[] = []
  #note: string | undefined
  #cancelNotice: string | undefined
  #updatedAt = 0
  #timer: NodeJS.Timeout | undefined
  #hasEnded = false
  #isCounting = false

  constructor(record: JobRecord, strings: WorkerStrings, ports: RunPorts) {
    this.#record = record
    this.#strings = strings
    this.#ports = ports
    this.#stepNames = Object.keys(strings.steps)
  }

  /** The part that runs now, for a job that is made of parts. */
  set part(part: { n: number; of: number; strings: WorkerStrings } | undefined) {
    this.#part = part && { ...part, steps: Object.keys(part.strings.steps) }
  }

  /** The texts for refusals, with those of the current part first. */
  get errors(): WorkerStrings['errors'] {
    return { ...this.#strings.errors, ...this.#part?.strings.errors }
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
    this.#update()
  }

  /** Replaces the button Cancel with what the cancel does. */
  showCancel(notice: string): void {
    this.#cancelNotice = notice
    this.#update()
  }

  /** The label of a stored step, such as `2/apply#3`. */
  labelOf = (step: string): string => {
    const { part, name } = parseStep(step)
    return (this.stringsByPart.get(part) ?? this.#strings).steps[name] ?? name
  }

  /** Shows how many parallel parts have ended. Until all have, their own steps and tasks are not shown. */
  showCount(step: string, ended: number, of: number): void {
    this.#isCounting = ended < of
    const label = this.#strings.steps[step] ?? step
    this.#progress = { step: Math.min(ended + 1, of), of, percent: Math.round((ended / of) * 100), label }
    this.#update()
  }

  showStep(step: string): void {
    if (this.#isCounting) return
    const progress = this.#progressAt(step, 0)
    if (this.#progress?.label !== progress.label) this.#log = []
    this.#progress = progress
    this.#update()
  }

  /** Shows how far the Proxmox task of a step is. */
  showTask(step: string, percent: number | undefined, log: string[]): void {
    if (this.#isCounting) return
    const before = this.#progress?.percent
    this.#progress = this.#progressAt(step, percent ?? 0)
    if (percent !== undefined && percent < 100) this.#progress.stepPercent = percent
    this.#log = log.slice(-shownLogLines)
    if (this.#progress.percent !== before) this.#ports.runs.resetStarts(this.#record.id).catch(() => {})
    this.#update()
  }

  /** Adds fields, or changes those of the same name. */
  addFields(fields: Field[]): void {
    for (const field of fields) this.#addedFields.set(field.name, field)
    this.#update()
  }

  /** Changes only fields that the run has added before. */
  updateFields(fields: Field[]): void {
    this.addFields(fields.filter(({ name }) => this.#addedFields.has(name)))
  }

  /** All fields: those of the plan, then those of the run. A field of the same name is changed in its place. */
  fields(more: Field[] = []): Field[] {
    // A list, since a plan may have several fields of one name: its warnings.
    const fields = [...this.#record.shows]
    for (const field of [...this.#addedFields.values(), ...more]) {
      const index = fields.findIndex(({ name }) => name === field.name)
      if (index < 0) fields.push(field)
      else fields[index] = field
    }
    return fields
  }

  /** See `RunContext.postInThread`. */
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

    const routed = routeReply(line)
    if (routed) await this.#ports.outbox.put(routed)
  }

  /** Ends all updates, also one that is still waiting. */
  end(): void {
    this.#hasEnded = true
    clearTimeout(this.#timer)
  }

  /** The progress of the whole job when a step is `stepPercent` done. */
  #progressAt(name: string, stepPercent: number): Progress {
    const part = this.#part
    const [steps, strings] = part ? [part.steps, part.strings] : [this.#stepNames, this.#strings]
    const stepName = part ? name.slice(name.indexOf('/') + 1) : name
    const index = steps.indexOf(stepName)
    const share = (index + stepPercent / 100) / steps.length
    const label = strings.steps[stepName] ?? stepName
    if (!part) return { step: index + 1, of: steps.length, percent: Math.round(share * 100), label }
    return { step: part.n, of: part.of, percent: Math.round(((part.n - 1 + share) / part.of) * 100), label }
  }

  /** Updates the card now, or as soon as `updateIntervalMs` have passed since the last update. */
  #update(): void {
    if (this.#hasEnded || this.#timer) return
    const delayMs = Math.max(0, this.#updatedAt + updateIntervalMs - steadyNow())
    this.#timer = setTimeout(() => {
      this.#timer = undefined
      if (this.#hasEnded) return
      this.#updatedAt = steadyNow()
      this.#putRunning().catch(() => {})
    }, delayMs)
  }

  async #putRunning(): Promise<void> {
    const strings = this.#ports.strings[this.#record.language]
    const message: Message = {
      title: this.#record.title,
      state: 'running',
      fields: this.fields(),
    }
    const lines = [this.#cancelNotice, this.#note].filter((line) => line !== undefined)
    if (this.#cancelNotice === undefined) message.actions = [{ id: 'cancel', label: strings.actions.cancel }]
    if (lines.length > 0) message.text = lines.join('\n')
    if (this.#progress) message.progress = this.#progress
    if (this.#log.length > 0) message.log = this.#log

    const view: View = { state: 'running' }
    if (this.#progress) view.progress = this.#progress

    await this.#ports.runs.setView(this.#record.id, view)
    await this.#ports.outbox.put(jobCard(this.#record, CardStage.running, message))
  }
}
