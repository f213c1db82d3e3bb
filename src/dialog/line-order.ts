/**
 * Takes the lines of a message, and keeps lines that may depend on each other in the order of their arrival.
 *
 * Events are handled at the same time, and by several bots. A line that is still being planned is neither a job nor a
 * question yet, so orders/dependencies.ts cannot see it. A later line therefore stays here until the earlier one has its
 * card, which takes as long as one plan. A line keeps its place if it is delivered again after a crash.
 */

import { answerCardKey } from '../core/cards/card-keys.ts'
import { UserError } from '../core/errors.ts'
import { redact } from '../core/redact.ts'
import type { Arrival, Arrivals } from '../core/work/arrivals.ts'
import { listGuestReferences, listLineSubjects } from '../core/work/subjects.ts'
import type { DispatchServices, TypedLine } from '../orders/events.ts'
import { shortTitle } from '../orders/order-card.ts'
import { readLocale, tryReadLine } from '../orders/read-order.ts'
import { type NotePlace, startWaitingNote } from '../orders/waiting-note.ts'
import { errorMessage } from '../syntax/error-message.ts'
import { readArguments } from '../syntax/parse.ts'
import { maxBlockLines, splitBlock } from '../syntax/pasted-block.ts'
import { putAnswer } from './answers.ts'
import { mayDependOn, waitForTurn } from './turns.ts'

/** Lines are ordered by their time, so those of the same millisecond get fractions of it. */
const timeStepMs = 1 / 1024

export class LineOrder {
  readonly #arrivals: Arrivals
  readonly #services: DispatchServices
  readonly #handleLine: (typed: TypedLine) => Promise<void>
  #lastAtMs = 0

  constructor(arrivals: Arrivals, services: DispatchServices, handleLine: (typed: TypedLine) => Promise<void>) {
    this.#arrivals = arrivals
    this.#services = services
    this.#handleLine = handleLine
  }

  async handleMessage(message: TypedLine): Promise<void> {
    const texts = splitBlock(message.text, this.#services.catalogue)
    if (texts.length > maxBlockLines) return this.#refuseLongBlock(message, texts)

    const events = texts.map((_, i) => (i === 0 ? message.event : `${message.event}#${i + 1}`))
    const lines = texts.map((text, i) => {
      const line: TypedLine = { ...message, text, event: events[i]!, at: this.#toDistinctTime(message.at) }
      if (i > 0) line.follows = events.slice(0, i)
      return { line, arrival: this.#describe(line) }
    })

    // Nothing is awaited before this, so messages take their places in the order in which the inbox has delivered them.
    const ahead = await Promise.all(lines.map(({ arrival }) => (arrival ? this.#arrivals.enter(arrival) : [])))

    const cards = lines.map(({ line }) => answerCardKey(line, this.#services))

    for (const [i, { line, arrival }] of lines.entries()) {
      // After a crash, a block goes on at the last line that has a card.
      const nextCard = cards[i + 1]
      if (nextCard !== undefined && (await this.#services.outbox.find(nextCard))) continue

      const earlierLines = ahead[i]!.filter((one) => !cards.includes(one.card) && arrival && mayDependOn(arrival, one))
      await (earlierLines.length === 0 ? this.#handleLine(line) : this.#handleAfter(earlierLines, line))
    }
    await Promise.all(lines.map(({ arrival }) => arrival && this.#arrivals.leave(arrival)))
  }

  #toDistinctTime(atMs: number = this.#services.now()): number {
    this.#lastAtMs = Math.floor(this.#lastAtMs) === atMs ? this.#lastAtMs + timeStepMs : atMs
    return this.#lastAtMs
  }

  /** Only an exact command that changes a cluster takes a place. */
  #describe(line: TypedLine): Arrival | undefined {
    const read = tryReadLine(line.text, this.#services.catalogue)
    if (!read) return undefined

    const { command } = read.entry
    const { values, explain } = readArguments(read.rest, command).given
    const subjects = listLineSubjects(command, values)
    if (explain || subjects.changes.length + subjects.uses.length === 0) return undefined

    const guests = listGuestReferences(command, values)
    return { card: answerCardKey(line, this.#services), identity: line.identity, subjects, guests }
  }

  async #handleAfter(earlierLines: readonly Arrival[], line: TypedLine): Promise<void> {
    const services = this.#services
    const place = { key: answerCardKey(line, services), target: line.target, thread: line.thread }
    const findPlace = async (): Promise<NotePlace> => ({
      ...place,
      language: (await readLocale(line, services)).language,
    })
    const endNote = startWaitingNote(findPlace, services)

    try {
      await waitForTurn(earlierLines, this.#arrivals)
      await this.#handleLine(line)
    } finally {
      await endNote()
    }
  }

  async #refuseLongBlock(typed: TypedLine, lines: readonly string[]): Promise<void> {
    const services = this.#services
    const { identity, target, thread } = typed
    const locale = await readLocale(typed, services)
    const error = new UserError('long-block', { count: lines.length, most: maxBlockLines })
    const line = shortTitle(redact(`${lines[0]} …`))
    const message = errorMessage(services.strings[locale.language], {}, error, { title: line })

    const card = answerCardKey(typed, services)
    await services.audit({ kind: 'refused', who: identity, target, result: error.code })
    await putAnswer({ message, onlyTo: identity }, { identity, target, thread, card, line, locale }, services)
  }
}
