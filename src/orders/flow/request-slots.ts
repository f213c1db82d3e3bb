/**
 * Limits how often a user can ask for help with a command (see ask-for-role.ts).
 *
 * A user has a few slots in each time window. The key of a request's card is derived from its slot, so two clicks at
 * the same time make one request.
 */
import { replyCardKey } from '../../core/cards/card-keys.ts'
import { UserError } from '../../core/errors.ts'
import type { Identity } from '../../core/roles.ts'
import type { DispatchServices } from '../events.ts'

/** The rate limit: how many requests a user may make in each fixed time window. */
const requestLimit = { count: 3, minutes: 15 } as const
const requestPeriodMs = requestLimit.minutes * 60_000

/**
 * Claims one of the user's request slots in the current time window, and returns the key for the request's card. The
 * same command line gets the same key within a window.
 * @throws UserError `asked-too-often` if all slots are taken
 */
export async function reserveRequest(identity: Identity, line: string, services: DispatchServices): Promise<string> {
  const { access, conversations, now } = services
  const person = access.person(identity)?.name ?? identity
  const period = Math.floor(now() / requestPeriodMs)

  for (let slot = 0; slot < requestLimit.count; slot++) {
    const key = toRequestKey(person, period, slot, services)
    if (await conversations.claim(`${key}.line`, line)) return key
  }
  throw new UserError('asked-too-often', requestLimit)
}

const toRequestKey = (person: string, period: number, slot: number, { hash }: DispatchServices): string =>
  replyCardKey(hash(['ask', person, period, slot]))

/** Blocks the slot of a request that has ended, so that asking for the same command again makes a new request. */
export async function retireSlot(key: string, { conversations }: DispatchServices): Promise<void> {
  await conversations.release(`${key}.line`)
  await conversations.claim(`${key}.line`, '')
}
