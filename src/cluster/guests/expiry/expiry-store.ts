/**
 * Stores the reminders for temporary guests and snapshots in Redis, so that the periodic expiry check doesn't have to
 * search every description on Proxmox for dates.
 *
 * A reminder's key consists of the VMID and the key of the chat message (`card`) of the command that set the date. A
 * job that repeats `add` after a crash therefore overwrites its own reminder instead of adding a second one.
 */
import { LostJob } from '../../../core/errors.ts'
import type { Order } from '../../../core/order.ts'
import type { JobStore } from '../../../engine/jobs/job-store.ts'
import type { RemoteStore } from '../../../engine/messaging/remote-answers.ts'
import { SealedHash } from '../../../engine/store/sealed-hash.ts'
import type { Expiry } from './expiry.ts'

/** A reminder for one expiry date. Times are Unix timestamps in seconds. */
export interface ScheduledExpiry extends Expiry {
  /**
   * The command that set the date. We ask in its channel (`target`), and shut down with its requester's permissions.
   */
  order: Pick<Order, 'card' | 'cluster' | 'requester' | 'target' | 'language' | 'tz'>
  /** The pool given in that command. Users whose role is limited to pools must specify it to act on several guests. */
  pool: string | undefined
  /** What happens at `dueAt`. */
  next: 'ask' | 'shut-down'
  dueAt: number
}

const getHashField = ({ order, vmid }: ScheduledExpiry) => `${order.card}:${vmid}`

/** Returns how long before a guest expires we ask about it: a quarter of its lifetime, but at most a day. */
export const noticeSeconds = ({ lifetime }: Expiry): number => Math.min(lifetime / 4, 86_400)

/** The reminders in Redis. Entries are signed, and any with an invalid signature are ignored. */
export class ExpiryStore {
  readonly #jobStore: JobStore
  readonly #hash: SealedHash<ScheduledExpiry>

  constructor({ redis, recordCrypto, jobStore, prefix }: Omit<RemoteStore, 'now'> & { jobStore: JobStore }) {
    this.#jobStore = jobStore
    this.#hash = new SealedHash({ redis, recordCrypto, key: `${prefix}:expiries`, kind: 'expiry', purpose: 'expiry' })
  }

  /**
   * Schedules the first reminder for an expiry date that `job` has set: ahead of time for a guest, on time for a
   * snapshot.
   * @throws LostJob if Redis no longer has the job
   */
  async add(job: string, expiry: Expiry): Promise<void> {
    const record = await this.#jobStore.record(job)
    if (!record) throw new LostJob(`job ${job} is no longer stored`)

    const { card, cluster, requester, target, language, tz, values } = record
    const order = { card, cluster, requester, target, language, tz }
    const dueAt = expiry.at - (expiry.snapshot === undefined ? noticeSeconds(expiry) : 0)
    await this.save({ ...expiry, order, pool: values.pool, next: 'ask', dueAt })
  }

  async save(expiry: ScheduledExpiry): Promise<void> {
    await this.#hash.set(getHashField(expiry), expiry)
  }

  async remove(expiry: ScheduledExpiry): Promise<void> {
    await this.#hash.delete(getHashField(expiry))
  }

  /** Removes all reminders for this guest or snapshot, whichever command created them. */
  async forget(cluster: string, { vmid, snapshot }: Pick<Expiry, 'vmid' | 'snapshot'>): Promise<void> {
    const matches = (expiry: ScheduledExpiry): boolean =>
      expiry.order.cluster === cluster && expiry.vmid === vmid && expiry.snapshot === snapshot
    for (const expiry of (await this.#hash.values()).filter(matches)) await this.remove(expiry)
  }

  /** Returns all reminders, sorted by VMID. */
  async list(): Promise<ScheduledExpiry[]> {
    return (await this.#hash.values()).sort((a, b) => a.vmid - b.vmid)
  }
}
