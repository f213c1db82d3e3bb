/**
 * Splits a chat message into its command lines, and makes sure that related commands are handled in the order in which
 * they arrived. For example, if a user sends `vm snapshot web1` and then `vm stop web1`, the stop must not overtake the
 * snapshot.
 *
 * Events are handled concurrently and by several bot processes. orders/waiting/dependencies.ts orders a command after
 * existing jobs and confirmations, but it can't see a command that is still being planned. So we register such commands
 * in a shared list (`Arrivals`), and hold a later one here until the earlier one has posted its reply card, which takes
 * as long as planning it. A command keeps its position if it is redelivered after a crash.
 */

import { answerCardKey } from '../core/cards/card-keys.ts'
import type { Arrival, Arrivals } from '../core/work/arrivals.ts'
import { listGuestReferences, listLineSubjects } from '../core/work/subjects.ts'
import type { DispatchServices, Line, TypedLine } from '../orders/events.ts'
import { readLocale } from '../orders/read-order.ts'
import { type NotePlace, startWaitingNote } from '../orders/waiting-note.ts'
import {
  type BlockVerdict,
  nameSkippedProse,
  timeStepMs,
  toLinesOfBlock,
  toSeparateLines,
} from './blocks/block-lines.ts'
import { refuseFaultyBlock, refuseLongBlock } from './blocks/check-block.ts'
import { askIfStillRunning, identifyBlock } from './blocks/repeated-block.ts'
import { readMessage } from './read-message.ts'
import { selectRelatedLines, waitForTurn } from './turns.ts'

export class LineOrder {
  readonly #arrivals: Arrivals
  readonly #services: DispatchServices
  readonly #handleLine: (line: Line) => Promise<void>
  #lastAtMs = 0

  constructor(arrivals: Arrivals, services: DispatchServices, handleLine: (line: Line) => Promise<void>) {
    this.#arrivals = arrivals
    this.#services = services
    this.#handleLine = handleLine
  }

  /**
   * Handles every line of a message. A message with several commands (a pasted "block") is validated as a whole first,
   * and none of it runs if it is too long, has a mistake or is already running.
   */
  async handleMessage(message: TypedLine): Promise<void> {
    const services = this.#services
    const { kind, lines: parsedLines, skipped } = readMessage(message, services.catalogue)
    if (kind === 'long-block') return refuseLongBlock(message, parsedLines, services)

    const isBlock = kind === 'block'
    const lines = isBlock ? toLinesOfBlock(message, parsedLines) : toSeparateLines(message, parsedLines)
    for (const { typed } of lines) typed.at = this.#toDistinctTime(message.at)
    const arrivals = lines.map((line) => this.#toArrival(line))
    const cards = lines.map(({ typed }) => answerCardKey(typed, services))

    // Don't await anything before this point, so that messages are registered in the order in which they were
    // delivered.
    const [arrivalsAhead, earlierPastes] = await Promise.all([
      Promise.all(arrivals.map((arrival) => (arrival ? this.#arrivals.enter(arrival) : []))),
      isBlock ? this.#arrivals.recordPaste(identifyBlock(lines, services), cards) : [],
    ])

    // `arrivalsAhead[i]` lists the commands that were registered before line `i` and are still being planned.
    const verdict = isBlock ? await this.#checkBlock(lines, earlierPastes, arrivalsAhead.flat()) : 'may-run'
    if (verdict === 'may-run') {
      for (const [i, line] of lines.entries()) {
        // After a crash, skip a line if the next one already has a card, so that we resume at the last line with a
        // card.
        const nextCard = cards[i + 1]
        if (nextCard !== undefined && (await services.outbox.find(nextCard))) continue

        const arrival = arrivals[i]
        // Wait for the lines of other messages that this line may depend on.
        const otherLines = arrivalsAhead[i]!.filter((other) => !cards.includes(other.card))
        const earlier = arrival ? selectRelatedLines(arrival, otherLines) : []
        await (earlier.length === 0 ? this.#handleLine(line) : this.#handleAfter(earlier, line))
      }
    }
    // Tell the user about any text between the commands that we ignored.
    if (skipped.length > 0) await nameSkippedProse(lines, skipped, services)
    await Promise.all(arrivals.map((arrival) => arrival && this.#arrivals.leave(arrival)))
  }

  /**
   * Decides whether a block may run. If it has a mistake or is still running from an earlier paste, this replies to all
   * of its lines and returns `answered`.
   */
  async #checkBlock(
    lines: readonly Line[],
    earlierPastes: readonly string[][],
    ahead: readonly Arrival[],
  ): Promise<BlockVerdict> {
    if ((await refuseFaultyBlock(lines, this.#services)) === 'answered') return 'answered'

    // We can only tell whether a very recent paste is running once its lines have their cards, so wait for them.
    const stillPlanned = ahead.filter(({ card }) => earlierPastes.some((cards) => cards.includes(card)))
    await waitForTurn(stillPlanned, this.#arrivals)
    return askIfStillRunning(lines, earlierPastes, this.#services)
  }

  /** Returns `atMs`, plus a fraction of a millisecond if the previous line had the same timestamp. */
  #toDistinctTime(atMs: number = this.#services.now()): number {
    this.#lastAtMs = Math.floor(this.#lastAtMs) === atMs ? this.#lastAtMs + timeStepMs : atMs
    return this.#lastAtMs
  }

  /**
   * Returns the `Arrival` to register for a line. Returns `undefined` if the line needs no ordering: it isn't an exact
   * command, only asks for an explanation, or doesn't change or depend on anything in a cluster.
   */
  #toArrival({ typed, parsed }: Line): Arrival | undefined {
    if (!parsed.entry) return undefined

    const { command } = parsed.entry
    const { values, explain } = parsed.given
    const subjects = listLineSubjects(command, values)
    if (explain || subjects.changes.length + subjects.uses.length === 0) return undefined

    const guests = listGuestReferences(command, values)
    return { card: answerCardKey(typed, this.#services), identity: typed.identity, subjects, guests }
  }

  /** Handles a line once the earlier lines have been planned. Shows a note if Proxmox is slow in the meantime. */
  async #handleAfter(earlierLines: readonly Arrival[], line: Line): Promise<void> {
    const services = this.#services
    const { typed } = line
    const place = { key: answerCardKey(typed, services), target: typed.target, thread: typed.thread }
    const findPlace = async (): Promise<NotePlace> => ({
      ...place,
      asker: typed.identity,
      language: (await readLocale(typed, services)).language,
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
