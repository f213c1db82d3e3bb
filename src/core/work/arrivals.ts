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
}
