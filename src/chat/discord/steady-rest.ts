/**
 * A discord.js REST client that copes with the system clock being set back.
 *
 * discord.js stores when each rate limit expires as a wall-clock time. If the clock went back an hour, an expired limit
 * would block a channel for that hour, and one second's allowance of 50 requests would have to last just as long.
 */
import { type InternalRequest, REST, type ResponseLike } from 'discord.js'
import { watchClockSetBack } from '../../core/time.ts'

/** Forgets its rate limits when the clock is set back. Discord's next response reports any that still apply. */
export class SteadyRest extends REST {
  #wasClockSetBack = watchClockSetBack()

  override queueRequest(request: InternalRequest): Promise<ResponseLike> {
    if (this.#wasClockSetBack()) {
      // discord.js keeps the global limit's expiry in `globalReset`, and the per-route limits in `handlers`.
      this.globalReset = 0
      this.handlers.clear()
    }
    this.#wasClockSetBack = watchClockSetBack()
    return super.queueRequest(request)
  }
}
