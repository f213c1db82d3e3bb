/** The lines that the bots are planning at this moment, in the order of their arrival. dialog/line-order.ts says why. */
import type { Identity } from '../roles.ts'
import type { Subjects } from './subjects.ts'

export interface Arrival {
  card: string
  identity: Identity
  subjects: Subjects
  /** The names and VMIDs by which it refers to existing guests. */
  guests: readonly string[]
}

export interface Arrivals {
  /** Gives a line the last place, unless it has one. Returns the lines before it. */
  enter(arrival: Arrival): Promise<Arrival[]>
  has(arrival: Arrival): Promise<boolean>
  leave(arrival: Arrival): Promise<void>
  /**
   * Records that a block was pasted, unless this paste is recorded already. Returns the last few earlier pastes of the
   * same block, each as the cards of its lines.
   */
  recordPaste(blockId: string, cards: readonly string[]): Promise<string[][]>
}
