/**
 * Declares the store that tracks, in order of arrival, the command lines that the bot processes are currently planning.
 * It lets a command wait for an earlier one that it may depend on; see dialog/line-order.ts.
 */
import type { Message } from '../message.ts'
import type { Identity } from '../roles.ts'
import type { Subjects } from './subjects.ts'

/** A command line that is being planned. */
export interface Arrival {
  /** The key of the card that will answer the command. */
  card: string
  identity: Identity
  /** What the command changes and uses. */
  subjects: Subjects
  /** The names and VMIDs that the command uses to refer to existing guests. */
  guests: readonly string[]
}

export interface Arrivals {
  /** Adds the arrival to the end of the list, unless it is already listed. Returns the arrivals ahead of it. */
  enter(arrival: Arrival): Promise<Arrival[]>
  has(arrival: Arrival): Promise<boolean>
  leave(arrival: Arrival): Promise<void>
  /**
   * Records that a block of commands, or one line of it, was pasted, unless this paste is already recorded. Returns the
   * most recent earlier pastes with the same ID, each as the card keys of its lines.
   */
  recordPaste(blockId: string, cards: readonly string[]): Promise<string[][]>
}

/** The history of the lines in pasted blocks that add something. See syntax/repeated-line.ts. */
export interface PastedLines {
  /**
   * Records the card of a line, unless it is already recorded. Returns the earlier cards of equal lines, oldest first.
   */
  record(line: unknown, card: string): Promise<string[]>
  /** Returns the state that a card shows, or `undefined` if there is no such card. */
  readState(card: string): Promise<Message['state'] | undefined>
}
