/**
 * Sends one of a job's requests, but only while this process holds BullMQ's lease on the job.
 *
 * A process can freeze at any point, and wake up after the job's next owner has sent the same request. So the lease is
 * checked again right before the first byte of each write goes to Proxmox.
 */
import type { AuditEntry } from '../../../core/audit.ts'
import { Cancelled, LostJob, UserError } from '../../../core/errors.ts'
import { bestEffort } from '../../../core/observed.ts'
import { withSendCheck } from '../../../proxmox/http/send-check.ts'
import { takeover } from '../../store/queues.ts'
import type { RunScope } from '../run-options.ts'

/**
 * The fraction of the job's BullMQ lease that must remain for us to send a request. With less, another process could
 * take over before the request reaches Proxmox.
 */
const minLeaseShare = 0.3
/** How often to reconfirm that we own the job while a request is still reading, as a fraction of the lease. */
const renewalShare = 0.2

/** A cancelled job may not make a new `change`, but may still `tidy-up` after an earlier one and `stop` its tasks. */
type Purpose = 'change' | 'tidy-up' | 'stop'

export interface JobWrite<T> {
  purpose: Purpose
  auditEntry: Partial<AuditEntry> & { effect: { step: string } }
  send(): Promise<T>
}

/**
 * Thrown instead of sending a change for a job that has already finished. job-runner.ts then finishes the job again
 * with the same result.
 */
export class AlreadyEnded extends Error {
  override readonly name = 'AlreadyEnded'
  /** How the job finished: `ok`, `cancelled` or an error code. */
  readonly as: string

  constructor(as: string) {
    super(`the job has ended before: ${as}`)
    this.as = as
  }
}

export class LeasedSender<T> {
  /** How many write requests have gone to Proxmox. One `send` can make several. */
  writeCount = 0
  readonly #run: RunScope
  readonly #write: JobWrite<T>
  readonly #confirmLease: () => Promise<number>
  readonly #leaseMs: number
  /** When the lease ends, by `performance.now`. */
  #ownedUntilMs = 0
  #renewal: NodeJS.Timeout | undefined

  /** @param confirmLease returns the milliseconds left on the lease, or throws `LostJob` */
  constructor(run: RunScope, write: JobWrite<T>, confirmLease: () => Promise<number>) {
    this.#run = run
    this.#write = write
    this.#confirmLease = confirmLease
    this.#leaseMs = run.ports.takeoverMs ?? takeover.lockDuration
  }

  async send(): Promise<T> {
    const { cancellation, ports, record } = this.#run
    const { auditEntry, send } = this.#write
    // Record the request before sending it. `actedJobs` is stored on this host, so it survives data loss in Redis.
    await Promise.all([auditJob(this.#run, 'effect', auditEntry), ports.actedJobs?.add(record.id, 'acted')])
    await this.#requireLease()

    // Keep confirming the lease until the first write. `send` may read first, and a slow read can outlast the lease.
    const renew = () => bestEffort(this.#readLease(), 'without a confirmation the time runs out, and nothing is sent')
    this.#renewal = setInterval(renew, renewalShare * this.#leaseMs)
    try {
      // From here on, a cancellation lets the worker read back its result, unless the worker is `interruptible`.
      cancellation.noteSent(auditEntry.effect.step)
      return await withSendCheck(() => this.#beforeWrite(), send)
    } catch (error) {
      if (this.#provesUnsent(error)) await this.#auditUnsent()
      throw error
    } finally {
      clearInterval(this.#renewal)
    }
  }

  /** Checks that we own the job and have enough of the lease left. If not, records that nothing was sent after all. */
  async #requireLease(): Promise<void> {
    try {
      await this.#readLease()
      const isLeaseEnding = this.#ownedUntilMs - performance.now() < minLeaseShare * this.#leaseMs
      if (isLeaseEnding) throw new LostJob(`job ${this.#run.record.id} may be lost any moment`)
      // Check again, because the job may have been cancelled while we wrote to Redis.
      requireAllowed(this.#write.purpose, this.#run)
    } catch (error) {
      await this.#auditUnsent()
      throw error
    }
  }

  async #readLease(): Promise<void> {
    // Measure from before the call. If we measured from Redis's response, a freeze would make us overestimate the
    // lease.
    const askedAtMs = performance.now()
    this.#ownedUntilMs = askedAtMs + (await this.#confirmLease())
  }

  #beforeWrite(): void {
    clearInterval(this.#renewal)
    // A guard can read for minutes before the first write, so the job may have been cancelled in the meantime.
    if (this.writeCount === 0) requireAllowed(this.#write.purpose, this.#run)
    if (performance.now() >= this.#ownedUntilMs) {
      throw new LostJob(`job ${this.#run.record.id} was lost before the request was sent`)
    }
    this.writeCount++
  }

  #provesUnsent(error: unknown): boolean {
    if (error instanceof LostJob) return true

    // Power devices bypass the Proxmox client, so `writeCount` only proves something for these errors.
    const isHeldBack = error instanceof Cancelled || (error instanceof UserError && error.cause === undefined)
    return isHeldBack && this.writeCount === 0
  }

  #auditUnsent(): Promise<void> {
    return auditJob(this.#run, 'unsent', this.#write.auditEntry).catch(() => {})
  }
}

/**
 * Throws if the job may no longer send a request with this purpose. Stopping a task is always allowed.
 * @throws LostJob, Cancelled, AlreadyEnded
 */
export function requireAllowed(purpose: Purpose, { cancellation, endedInAudit, signal }: RunScope): void {
  if (purpose === 'stop') return

  signal.throwIfAborted()
  if (purpose === 'change') cancellation.throwIfRequested()
  // Ignore `cancelled` here. The audit trail records it as soon as a user asks, when the job may still have to tidy up.
  if (endedInAudit !== undefined && endedInAudit !== 'cancelled') throw new AlreadyEnded(endedInAudit)
}

/** Writes an entry about the job to the audit trail. */
export function auditJob(
  { ports, record }: RunScope,
  kind: AuditEntry['kind'],
  details: Partial<AuditEntry> = {},
): Promise<void> {
  const { id, cluster, requester, path } = record
  return ports.audit({ kind, who: requester, cluster, path, job: id, ...details })
}
