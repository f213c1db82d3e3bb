/**
 * Stores the two kinds of exceptions to the on-call schedule in Redis: swaps, in which someone takes over the shift for
 * a while, and maintenance windows, during which expected problems don't alert anyone.
 *
 * Every change is written to the audit trail before it is stored. A window's ID is derived from the command that opened
 * it, so a command that is repeated after a crash overwrites the same window.
 */
import { createHash, randomUUID } from 'node:crypto'
import type { OncallPlan } from '../../../cluster/access/oncall-plan.ts'
import type { WriteAudit } from '../../../core/audit.ts'
import type { Identity } from '../../../core/roles.ts'
import type { Keyspace } from '../../../engine/store/record-crypto.ts'
import { SealedHash } from '../../../engine/store/sealed-hash.ts'
import { type Oncall, type OncallMaintenanceWindow, openEndMs, type Swap } from './oncall.ts'

/** How long we keep swaps and windows after they end, because incidents that they delayed may still be open. */
const keepEndedMs = 7 * 24 * 3600_000

interface Options extends Keyspace {
  plan: OncallPlan
  /** Provided if the rotation can be edited from the chat. Its `oncall` schedule is then used instead of `plan`. */
  team?: { readonly oncall: OncallPlan; refresh(): Promise<void> }
  audit: WriteAudit
  now(): number
}

/**
 * The Redis implementation of `Oncall`. Records are signed, so write access to Redis isn't enough to suppress an alert
 * or change who receives it.
 */
export class OncallStore implements Oncall {
  readonly #options: Options
  readonly #swaps: SealedHash<Swap>
  readonly #windows: SealedHash<OncallMaintenanceWindow>

  constructor(options: Options) {
    this.#options = options
    const { redis, recordCrypto, prefix } = options
    const base = `${prefix}:oncall`
    this.#swaps = new SealedHash({
      redis,
      recordCrypto,
      key: `${base}:swap`,
      kind: 'oncall-swap',
      purpose: 'oncall-swap',
    })
    this.#windows = new SealedHash({
      redis,
      recordCrypto,
      key: `${base}:window`,
      kind: 'maintenance-window',
      purpose: 'oncall-window',
    })
  }

  /** The on-call schedule as of the team's last refresh, which happens in `swaps` and on role lookups. */
  get plan(): OncallPlan {
    return this.#options.team?.oncall ?? this.#options.plan
  }

  now(): number {
    return this.#options.now()
  }

  async swaps(): Promise<Swap[]> {
    const { team } = this.#options
    const [swaps] = await Promise.all([this.#readAll(this.#swaps), team?.refresh()])
    if (!team) return swaps

    // Ignore the swaps of anyone who has since left the rotation, so that they get no more alerts.
    const everyone = this.plan.rotation?.everyone ?? []
    return swaps.filter(({ person }) => everyone.includes(person))
  }

  async addSwap(swap: Omit<Swap, 'id'>): Promise<Swap> {
    // Start the ID with the current time. Swaps that begin together are sorted by ID and the last one applies, so the
    // newest wins.
    const added = { ...swap, id: `s-${this.now().toString(36)}${randomUUID().slice(0, 4)}` }
    await this.#store(this.#swaps, added, `oncall swap ${swap.person}`, swap.by)
    return added
  }

  async deleteSwap({ id, person }: Swap, by: Identity): Promise<void> {
    await this.#options.audit({ kind: 'rejected', who: by, line: `oncall swap ${person}`, path: 'oncall swap' })
    await this.#swaps.delete(id)
  }

  windows(): Promise<OncallMaintenanceWindow[]> {
    return this.#readAll(this.#windows)
  }

  async openWindow(window: Omit<OncallMaintenanceWindow, 'id'>, once: string): Promise<OncallMaintenanceWindow> {
    const opened = { ...window, id: `w-${createHash('sha256').update(once).digest('hex').slice(0, 6)}` }
    const subject = window.guest ? `guest:${window.guest.sid}` : (window.node ?? window.cluster)
    await this.#store(this.#windows, opened, `oncall maintenance ${subject}`, window.by)
    return opened
  }

  async keepWindowOpen(id: string, by: Identity): Promise<void> {
    const window = (await this.windows()).find((record) => record.id === id && record.until > this.now())
    if (!window) return

    await this.#store(
      this.#windows,
      { ...window, until: openEndMs },
      `oncall maintenance ${window.node} for:until-back`,
      by,
    )
  }

  async endWindow(id: string, by: Identity): Promise<'ended' | 'not-open'> {
    const now = this.#options.now()
    const window = (await this.windows()).find((record) => record.id === id && record.until > now)
    if (!window) return 'not-open'

    await this.#store(this.#windows, { ...window, until: now }, `oncall maintenance end:${id}`, by)
    return 'ended'
  }

  /** Writes the change to the audit trail as the command `line`, run by `who`, and then saves the record. */
  async #store<T extends Swap | OncallMaintenanceWindow>(
    hash: SealedHash<T>,
    record: T,
    line: string,
    who: Identity,
  ): Promise<void> {
    const cluster = 'cluster' in record ? { cluster: record.cluster } : {}
    await this.#options.audit({ kind: 'asked', who, line, path: line.split(' ').slice(0, 2).join(' '), ...cluster })
    await hash.set(record.id, record)
  }

  /** Returns the records sorted by start time. Also deletes those that ended more than `keepEndedMs` ago. */
  async #readAll<T extends Swap | OncallMaintenanceWindow>(hash: SealedHash<T>): Promise<T[]> {
    const all = await hash.values()
    const expiredIds = all.filter(({ until }) => until < this.now() - keepEndedMs).map(({ id }) => id)
    await hash.delete(...expiredIds)
    return all.filter(({ id }) => !expiredIds.includes(id)).sort((a, b) => a.from - b.from || (a.id < b.id ? -1 : 1))
  }
}
