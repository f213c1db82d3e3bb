/**
 * Holds web chat messages in the bot's memory while Redis is failing.
 *
 * The web chat is stored in Redis, so a message about a Redis failure can't be saved there. `ChannelLog` lists the held
 * messages along with the stored ones until it can save them under the same IDs.
 */
import { EventEmitter } from 'node:events'
import type { ListedMessage, Message } from '../../core/message.ts'

export class HeldMessages extends EventEmitter<{ added: [channel: string] }> {
  readonly #messagesById = new Map<string, ListedMessage>()
  #lastSeq = 0

  /** Holds a message. Its sequence number is the current time, which is higher than any that Redis has assigned. */
  add(channel: string, id: string, message: Message, atMs: number): void {
    this.#lastSeq = Math.max(Date.now(), this.#lastSeq + 1)
    const at = new Date(atMs).toISOString()
    this.#messagesById.set(id, { id, channel, message, at, seq: this.#lastSeq, author: 'quorum', revision: 1 })
    this.emit('added', channel)
  }

  list(): ListedMessage[] {
    return [...this.#messagesById.values()]
  }

  delete(id: string): void {
    this.#messagesById.delete(id)
  }

  /**
   * The lowest sequence number that a stored message may get, or 0 if no messages are held. Readers who have seen a
   * held message would miss one with a lower number.
   */
  get lowestFreeSeq(): number {
    return this.#messagesById.size === 0 ? 0 : Math.max(Date.now(), this.#lastSeq + 1)
  }
}
