/**
 * Looks up a user's chat groups for alerts, and falls back to the groups that were last read.
 *
 * An outage often takes the chat or the bot with it. Assuming no groups would then silence the phones of a team whose
 * roles come from a group, and assuming all groups would alert people who may not see the cluster. Commands never use
 * these groups, so nobody can act with a role that they may have lost.
 *
 * The alarm about Redis lists the responders every few seconds, so the groups of everyone on call are known in advance.
 */
import { bestEffort } from '../../core/observed.ts'
import { type Groups, type Identity, type Membership, unknownGroups } from '../../core/roles.ts'
import { withTimeLimit } from '../../core/time-limit.ts'
import type { Keyspace } from '../../engine/store/record-crypto.ts'

const purpose = 'groups'

/** How long an alert waits for the current groups. A worker has to ask the bot, which may be down. */
const lookupMs = 3000
/** How long the groups of an account are kept after they were last stored. */
const keptSeconds = 30 * 24 * 3600
/** How often unchanged groups are stored again, so that they don't expire. */
const renewMs = 3_600_000

export class RememberedGroups implements Membership {
  readonly #source: Membership
  readonly #keyspace: Keyspace
  /** The groups that this process last stored for each account, so that a lookup can skip an identical write. */
  readonly #stored = new Map<Identity, { json: string; atMs: number }>()

  constructor(source: Membership, keyspace: Keyspace) {
    this.#source = source
    this.#keyspace = keyspace
  }

  async groupsOf(identity: Identity): Promise<Groups> {
    const lookup = withTimeLimit(lookupMs, this.#source.groupsOf(identity))
    const current = await bestEffort(lookup, 'the stored groups are used', unknownGroups)
    if (current.isComplete) {
      await bestEffort(this.#store(identity, current.ids), 'the next lookup stores them')
      return current
    }

    const { redis, recordCrypto } = this.#keyspace
    const lastIds = recordCrypto.unwrap<string[]>(purpose, identity, await redis.get(this.#key(identity))) ?? []
    return { ids: [...new Set([...current.ids, ...lastIds])], isComplete: false }
  }

  async #store(identity: Identity, ids: readonly string[]): Promise<void> {
    const json = JSON.stringify(ids)
    const stored = this.#stored.get(identity)
    if (stored?.json === json && performance.now() - stored.atMs < renewMs) return

    const { redis, recordCrypto } = this.#keyspace
    await redis.set(this.#key(identity), recordCrypto.wrap(purpose, identity, ids), 'EX', keptSeconds)
    this.#stored.set(identity, { json, atMs: performance.now() })
  }

  #key(identity: Identity): string {
    return `${this.#keyspace.prefix}:groups:${identity}`
  }
}
