/**
 * Stores in Redis the reminders for temporary guests and snapshots, so that no process has to search all descriptions
 * on Proxmox for dates.
 *
 * A reminder is keyed by the card of the command that set the date, and by the VMID. So a job that repeats `add` after
 * a crash overwrites its own reminder instead of adding a second one.
 */
import { LostJob } from '../../../core/errors.ts'
import type { Order } from '../../../core/order.ts'
import type { Runs } from '../../../engine/jobs/runs.ts'
import type { RemoteStore } from '../../../engine/messaging/remote-answers.ts'
import { SealedHash } from '../../../engine/store/sealed-hash.ts'
import type { Expiry } from './expiry.ts'

/** An expiry date that Quorum waits for. Times are seconds since the epoch. */
export interface ScheduledExpiry extends Expiry {
  /** The command that set the date. The reminder goes to its channel (`target`), and a shutdown needs its requester's role. */
  order: Pick<Order, 'card' | 'cluster' | 'requester' | 'target' | 'language' | 'tz'>
  /** The pool that the command named. A person whose role is limited to pools must name it to act on several guests. */
  pool: string | undefined
  /** What happens at `dueAt`. */
  next: 'ask' | 'shut-down'
  dueAt: number
}

const getHashField = ({ order, vmid }: ScheduledExpiry) => `${order.card}:${vmid}`

/** How long before its end the channel is asked about a guest: a quarter of its lifetime, at most a day. */
export const noticeSeconds = ({ lifetime }: Expiry): number => Math.min(lifetime / 4, 86_400)

/** The scheduled expiry dates in Redis. An entry without a valid signature is ignored. */
export class ExpiryStore {
  readonly #runs: Runs
  readonly #hash: SealedHash<ScheduledExpiry>

  constructor({ redis, recordCrypto, runs, prefix }: Omit<RemoteStore, 'now'> & { runs: Runs }) {
    this.#runs = runs
    this.#hash = new SealedHash({ redis, recordCrypto, key: `${prefix}:expiries`, kind: 'expiry', purpose: 'expiry' })
  }

  /** @throws LostJob if Redis no longer has the job */
  async add(job: string, expiry: Expiry): Promise<void> {
    const record = await this.#runs.record(job)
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

  async forget(cluster: string, { vmid, snapshot }: Pick<Expiry, 'vmid' | 'snapshot'>): Promise<void> {
    const matches = (expiry: ScheduledExpiry): boolean =>
      expiry.order.cluster === cluster && expiry.vmid === vmid && expiry.snapshot === snapshot
    for (const expiry of (await this.#hash.values()).filter(matches)) await this.remove(expiry)
  }

  /** Sorted by VMID. */
  async list(): Promise<ScheduledExpiry[]> {
    return (await this.#hash.values()).sort((a, b) => a.vmid - b.vmid)
  }
}
