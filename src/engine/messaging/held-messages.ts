/**
 * The web chat lives in Redis, so a message about Redis' failure cannot be stored. It is held in the bot's memory,
 * where `ChannelLog` lists it with the stored ones, until it can be stored under the same id.
 */
import { EventEmitter } from 'node:events'
import type { ListedMessage, Message } from '../../core/message.ts'

export class HeldMessages extends EventEmitter<{ added: [channel: string] }> {
  readonly #messagesById = new Map<string, ListedMessage>()
  #lastSeq = 0

  /** Its number is the time, which is above all that Redis has given out. */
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

  /** A message that is stored with a lower number would be missed by readers who have seen a held one. */
  get lowestFreeSeq(): number {
    return this.#messagesById.size === 0 ? 0 : Math.max(Date.now(), this.#lastSeq + 1)
  }
}
