/**
 * Takes the lines of a message, and keeps lines that may depend on each other in the order of their arrival.
 *
 * Events are handled at the same time, and by several bots. A line that is still being planned is neither a job nor a
 * question yet, so orders/waiting/dependencies.ts cannot see it. A later line therefore stays here until the earlier
 * one has its card, which takes as long as one plan. A line keeps its place if it is delivered again after a crash.
 */

import { answerCardKey } from '../core/cards/card-keys.ts'
import type { Arrival, Arrivals } from '../core/work/arrivals.ts'
import { listGuestReferences, listLineSubjects } from '../core/work/subjects.ts'
import type { DispatchServices, TypedLine } from '../orders/events.ts'
import { readLocale, tryReadLine } from '../orders/read-order.ts'
import { type NotePlace, startWaitingNote } from '../orders/waiting-note.ts'
import { readArguments } from '../syntax/parse.ts'
import { maxBlockLines, splitBlock } from '../syntax/pasted-block.ts'
import {
  type BlockVerdict,
  nameSkippedProse,
  timeStepMs,
  toLinesOfBlock,
  toSeparateLines,
} from './blocks/block-lines.ts'
import { refuseFaultyBlock, refuseLongBlock } from './blocks/check-block.ts'
import { askIfStillRunning, identifyBlock } from './blocks/repeated-block.ts'
import { splitSentences } from './blocks/split-sentences.ts'
import { mayDependOn, waitForTurn } from './turns.ts'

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
    const services = this.#services
    const { lines: texts, skipped } = splitBlock(message.text, services.catalogue)
    if (texts.length > maxBlockLines) return refuseLongBlock(message, texts, services)

    const isBlock = texts.length > 1 && texts.some((text) => tryReadLine(text, services.catalogue))
    const ownTexts = texts.length > 1 ? texts : splitSentences(message, services.catalogue)
    const typedLines = isBlock ? toLinesOfBlock(message, texts) : toSeparateLines(message, ownTexts)
    const lines = typedLines.map((line) => ({ ...line, at: this.#toDistinctTime(message.at) }))
    const arrivals = lines.map((line) => this.#describe(line))
    const cards = lines.map((line) => answerCardKey(line, services))

    // Nothing is awaited before this, so messages take their places in the order in which the inbox has delivered them.
    const [ahead, earlierPastes] = await Promise.all([
      Promise.all(arrivals.map((arrival) => (arrival ? this.#arrivals.enter(arrival) : []))),
      isBlock ? this.#arrivals.recordPaste(identifyBlock(lines, services), cards) : [],
    ])

    const verdict = isBlock ? await this.#checkBlock(lines, earlierPastes, ahead.flat()) : 'may-run'
    if (verdict === 'may-run') {
      for (const [i, line] of lines.entries()) {
        // After a crash, a block goes on at the last line that has a card.
        const nextCard = cards[i + 1]
        if (nextCard !== undefined && (await services.outbox.find(nextCard))) continue

        const arrival = arrivals[i]
        const earlier = ahead[i]!.filter((one) => !cards.includes(one.card) && arrival && mayDependOn(arrival, one))
        await (earlier.length === 0 ? this.#handleLine(line) : this.#handleAfter(earlier, line))
      }
    }
    if (skipped.length > 0) await nameSkippedProse(lines, skipped, services)
    await Promise.all(arrivals.map((arrival) => arrival && this.#arrivals.leave(arrival)))
  }

  /** Answers all lines of a block that has a mistake, or that is still running from an earlier paste. */
  async #checkBlock(
    lines: readonly TypedLine[],
    earlierPastes: readonly string[][],
    ahead: readonly Arrival[],
  ): Promise<BlockVerdict> {
    if ((await refuseFaultyBlock(lines, this.#services)) === 'answered') return 'answered'

    // A paste of a moment ago is known to run only when its lines have their cards.
    const stillPlanned = ahead.filter(({ card }) => earlierPastes.some((cards) => cards.includes(card)))
    await waitForTurn(stillPlanned, this.#arrivals)
    return askIfStillRunning(lines, earlierPastes, this.#services)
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
}
