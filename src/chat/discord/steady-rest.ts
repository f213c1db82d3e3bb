/**
 * discord.js keeps the ends of its rate limits as times of day. After the clock was set back an hour, a limit that had long ended
 * would block a channel for that hour, and the 50 requests of one second would have to last for all of it.
 */
import { type InternalRequest, REST, type ResponseLike } from 'discord.js'
import { watchClockSetBack } from '../../core/time.ts'

/** A client that forgets its rate limits when the clock is set back. Discord's next answer names those that still hold. */
export class SteadyRest extends REST {
  #wasClockSetBack = watchClockSetBack()

  override queueRequest(request: InternalRequest): Promise<ResponseLike> {
    if (this.#wasClockSetBack()) {
      this.globalReset = 0
      this.handlers.clear()
    }
    this.#wasClockSetBack = watchClockSetBack()
    return super.queueRequest(request)
  }
}
