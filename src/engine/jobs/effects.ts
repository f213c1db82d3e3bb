/**
 * Sends the requests by which a job changes Proxmox ("effects"), and keeps a crash from making a change twice.
 * Workers call `startTaskOnce` and `applyOnce` through their context (run.ts).
 *
 * Proxmox cannot recognize a repeated request, and a process can die between sending one and storing the answer. So an
 * intent, a note that the request is about to be sent, is stored first. A later run that finds an intent without a
 * result searches the cluster: for the task (its id is a UPID), or for the changed state if the request starts no task.
 *
 * If the search finds nothing for as long as Proxmox could still be working on the request, the intent's state decides.
 * After `sent` (a crash) or `failed` (an error), the request is sent again. After `unanswered` (its answer was lost),
 * it is never sent again: the job's remaining attempts only search, and then it fails with `outcome-unknown`.
 *
 * For example, a process dies right after it has requested the start of VM 100. The next one finds the intent, finds a
 * `qmstart` task of Quorum's token for VMID 100, and returns its UPID.
 */
import type { AuditEntry } from '../../core/audit.ts'
import { LostJob, Unavailable, UserError } from '../../core/errors.ts'
import { bestEffort } from '../../core/observed.ts'
import type { ChangeEffect, TaskEffect } from '../../core/worker.ts'
import { PveError } from '../../proxmox/errors/errors.ts'
import { withSendCheck } from '../../proxmox/http/send-check.ts'
import { takeover } from '../store/queues.ts'
import { findOwnTask, hostSlackSeconds } from './find-own-task.ts'
import { mayHaveChanged } from './journal.ts'
import type { RunScope } from './run-options.ts'
import type { Intent } from './runs.ts'
import { waitFor } from './wait-for.ts'

const checkIntervalMs = 500
/** How long Proxmox may still work on a request whose client has gone. Resending earlier could start a second task. */
const requestLifetimeMs = 30_000
/** How long a change without a task may take to show: Proxmox waits this long for its own locks. */
const appearTimeoutMs = 10_000
/** A process owns a job by a lease. With a smaller share of it left, another could take over before Proxmox has the request. */
const minLeaseShare = 0.3
/** How often, as a share of the lease, an effect that is still reading confirms that this process owns the job. */
const renewalShare = 0.2

interface Request<T> {
  /** A cancelled job makes no `change`, but may still `tidy-up` after an earlier one, and `stop` its tasks. */
  purpose: 'change' | 'tidy-up' | 'stop'
  auditEntry: Partial<AuditEntry> & { effect: { step: string } }
  send(): Promise<T>
}

interface Change<T> extends Request<T> {
  /** What the card of a failed job names as changed, such as a VMID. */
  subject: string | undefined
  mayHaveAppliedDespite?(error: unknown): Promise<boolean>
}

type Delivery<T> = { kind: 'answered'; answer: T } | { kind: 'answer-lost'; cause: unknown }

/** Thrown instead of sending anything for a job that has ended before. job-runner.ts then ends it the same way again. */
export class AlreadyEnded extends Error {
  override readonly name = 'AlreadyEnded'
  /** How it ended: `ok`, `cancelled` or the code of an error. */
  readonly as: string

  constructor(as: string) {
    super(`the job has ended before: ${as}`)
    this.as = as
  }
}

export class Effects {
  readonly #run: RunScope

  constructor(run: RunScope) {
    this.#run = run
  }

  /**
   * Starts one Proxmox task, or finds the one that an earlier run has started (`adopted`).
   * @throws Unavailable `outcome-unknown` when the request was sent and no task can be found
   */
  async startTaskOnce(step: string, effect: TaskEffect): Promise<{ upid: string; adopted: boolean }> {
    const { cancellation, ports, record, stored, token } = this.#run
    const storedUpid = stored.read<string>(`upid:${step}`)
    if (storedUpid) return { upid: storedUpid, adopted: false }

    const earlierIntent = stored.read<Intent>(`intent:${step}`)
    let earlierUpid = await this.#findEarlierTask(effect, earlierIntent)
    earlierUpid ??= await this.findAfterLoss(() => findOwnTask(effect, this.#run))
    if (earlierUpid === undefined && earlierIntent?.state === 'unanswered') throw this.#outcomeUnknown()

    const upid = earlierUpid ?? (await this.#startTask(step, effect))

    // An adopted task counts as sent too, so that a cancel follows it to its end.
    cancellation.noteSent(step)
    // Without the claim, another job on the same guest could adopt this task as its own.
    await ports.runs.claimTask(record.cluster, upid, record.id)
    const auditing = this.audit('upid', { upids: [upid], effect: describeTask(step, effect) })
    await Promise.all([ports.runs.write(record.id, token, `upid:${step}`, upid), auditing])
    return { upid, adopted: earlierUpid !== undefined }
  }

  /**
   * Makes a change that has no task (`made`), unless the cluster is already as wanted (`there`).
   * @throws Unavailable `outcome-unknown` when the request was sent and its change does not show
   */
  async applyOnce(step: string, effect: ChangeEffect): Promise<'made' | 'there'> {
    const { ports, record, stored } = this.#run
    if (await effect.isDone()) return 'there'

    const intent = stored.read<Intent>(`intent:${step}`)
    if (intent && (await this.#waitForChange(effect, remainingRequestMs(intent, ports.now())))) return 'there'
    if (await this.findAfterLoss(() => findChange(effect), effect.appearTimeoutMs)) return 'there'
    if (intent?.state === 'unanswered') throw this.#outcomeUnknown()

    const delivery = await this.#sendWithIntent(step, {
      purpose: effect.tidiesUp ? 'tidy-up' : 'change',
      subject: effect.id,
      auditEntry: { effect: { step, node: record.node, types: [effect.call], id: effect.id } },
      send: () => effect.send(),
      mayHaveAppliedDespite: async (error) => mayHaveReachedDevice(error) || mayHaveSavedBeforeFailing(error, effect),
    })
    if (delivery.kind === 'answered' || (await this.#waitForChange(effect))) return 'made'
    throw this.#outcomeUnknown(delivery.cause)
  }

  /** Records in the journal that a person is about to be asked to make a change, such as by pasting a command. */
  async recordManualChange(step: string, label: string): Promise<void> {
    const { cancellation, ports, record, token } = this.#run
    cancellation.throwIfRequested()
    const intent: Intent = { sentAt: ports.now(), state: 'sent', label }
    await ports.runs.write(record.id, token, `noted:${step}`, intent)
  }

  /** Asks Proxmox to stop a task. Stopping twice does no harm, so this stores no intent. */
  async stop(upid: string): Promise<void> {
    const { ports, record, token, proxmox } = this.#run
    const [, node = ''] = upid.split(':')
    const auditEntry = { effect: { step: 'stop', node, types: [] }, upids: [upid] }
    const confirmLease = () => ports.runs.requireOwner(record.id, token)
    await this.#sendAsOwner({ purpose: 'stop', auditEntry, send: () => proxmox().stopTask(upid) }, { confirmLease })
  }

  /** Writes an entry about this job into the audit trail. */
  audit(kind: AuditEntry['kind'], more: Partial<AuditEntry> = {}): Promise<void> {
    const { id, cluster, requester, path } = this.#run.record
    return this.#run.ports.audit({ kind, who: requester, cluster, path, job: id, ...more })
  }

  /** If Redis has lost data, an intent may be gone. So this searches until a request from before the loss must have shown. */
  async findAfterLoss<T>(find: () => Promise<T | undefined>, takesMs = 0): Promise<T | undefined> {
    const { ports, stored } = this.#run
    if (stored.lossAt === undefined) return undefined

    const sinceLossMs = Math.max(0, ports.now() - stored.lossAt)
    return this.#poll(find, Math.max(requestLifetimeMs, takesMs) - sinceLossMs)
  }

  async #findEarlierTask(effect: TaskEffect, intent: Intent | undefined): Promise<string | undefined> {
    const { hasBegun, ports, record } = this.#run
    if (intent) return this.#poll(() => findOwnTask(effect, this.#run), remainingRequestMs(intent, ports.now()))

    // A person's retry lacks the intents of the failed job. Only the very first run can safely skip the search.
    const isRetry = Boolean(record.run)
    return hasBegun || isRetry ? findOwnTask(effect, this.#run) : undefined
  }

  async #startTask(step: string, effect: TaskEffect): Promise<string> {
    const delivery = await this.#sendWithIntent(step, {
      purpose: 'change',
      subject: effect.id || effect.node,
      auditEntry: { effect: describeTask(step, effect) },
      send: () => effect.send(),
    })
    if (delivery.kind === 'answered') return delivery.answer

    // The search goes on through an outage and after a cancel, because a task that is not found cannot be stopped.
    const find = () => bestEffort(findOwnTask(effect, this.#run), 'without a task the outcome is reported as unknown')
    const upid = await this.#poll(find, requestLifetimeMs)
    if (upid === undefined) throw this.#outcomeUnknown(delivery.cause)
    return upid
  }

  /** Stores the intent and sends the change. A failure is stored too, and then thrown, unless only the answer was lost. */
  async #sendWithIntent<T>(step: string, change: Change<T>): Promise<Delivery<T>> {
    const { card, ports, record, stored, token } = this.#run
    const { purpose, subject, mayHaveAppliedDespite = async () => false } = change
    this.#requireAllowed(purpose)

    // This intent overwrites that of an earlier run, whose changes must stay in the journal.
    const mayBePartlyDone = mayHaveChanged(stored.read<Intent>(`intent:${step}`))
    const intent: Intent = { sentAt: ports.now(), state: 'sent', label: card.labelOf(step), subject, mayBePartlyDone }
    const store = (state: Intent['state']) => ports.runs.write(record.id, token, `intent:${step}`, { ...intent, state })
    // Redis accepts the intent only from the job's owner. A later run counts the request's lifetime from `sentAt`.
    const confirmLease = (): Promise<number> => {
      intent.sentAt = ports.now()
      return store('sent')
    }

    let writeCount = 0
    try {
      const answer = await this.#sendAsOwner(change, { confirmLease, onWrite: () => writeCount++ })
      return { kind: 'answered', answer }
    } catch (error) {
      // Without this flag, the card of the failed job would leave the step out of what may have changed.
      intent.mayBePartlyDone ||= hasUnrefusedWrite(writeCount, error) || (await mayHaveAppliedDespite(error))
      const isAnswerLost = ports.isOutcomeUnknown(error)
      await store(isAnswerLost ? 'unanswered' : 'failed')

      if (isAnswerLost) return { kind: 'answer-lost', cause: error }
      throw ports.explain(error) ?? error
    }
  }

  /**
   * Sends a request only while this process holds the job's lease. A process can freeze at any line, and wake up after
   * the next owner has sent the same request. So the lease is checked once more right before each write's first byte.
   * @param confirmLease resolves with the milliseconds that are left of the lease, or throws `LostJob`
   */
  async #sendAsOwner<T>(
    { purpose, auditEntry, send }: Request<T>,
    { confirmLease, onWrite }: { confirmLease(): Promise<number>; onWrite?(): void },
  ): Promise<T> {
    const { cancellation, ports, record } = this.#run
    // Nothing is sent unrecorded. `actedJobs` is kept on this host, so it survives a loss of data in Redis.
    await Promise.all([this.audit('effect', auditEntry), ports.actedJobs?.add(record.id, 'acted')])
    const auditUnsent = () => this.audit('unsent', auditEntry).catch(() => {})

    const leaseMs = ports.takeoverMs ?? takeover.lockDuration
    let ownedUntilMs = 0
    const confirmOwner = async (): Promise<void> => {
      // Counting from Redis's answer instead would overestimate the lease after a freeze.
      const askedAtMs = performance.now()
      ownedUntilMs = askedAtMs + (await confirmLease())
    }

    try {
      await confirmOwner()
      const isLeaseEnding = ownedUntilMs - performance.now() < minLeaseShare * leaseMs
      if (isLeaseEnding) throw new LostJob(`job ${record.id} may be lost any moment`)
      // A cancel may have arrived during the writes above.
      this.#requireAllowed(purpose)
    } catch (error) {
      await auditUnsent()
      throw error
    }

    // An effect may read before it writes, and a slow read can outlast the confirmed lease.
    const renew = () => bestEffort(confirmOwner(), 'without a confirmation the time runs out, and nothing is sent')
    const renewal = setInterval(renew, renewalShare * leaseMs)
    const beforeWrite = (): void => {
      clearInterval(renewal)
      if (performance.now() >= ownedUntilMs) throw new LostJob(`job ${record.id} was lost before the request was sent`)
      onWrite?.()
    }

    try {
      // From here on, a cancel lets the worker read back its result, unless the worker is `interruptible`.
      cancellation.noteSent(auditEntry.effect.step)
      return await withSendCheck(beforeWrite, send)
    } catch (error) {
      if (error instanceof LostJob) await auditUnsent()
      throw error
    } finally {
      clearInterval(renewal)
    }
  }

  /** @throws LostJob, Cancelled, AlreadyEnded */
  #requireAllowed(purpose: Request<unknown>['purpose']): void {
    const { cancellation, endedInAudit, signal } = this.#run
    if (purpose === 'stop') return

    signal.throwIfAborted()
    if (purpose === 'change') cancellation.throwIfRequested()
    // The audit trail says `cancelled` as soon as somebody asks, when the job may still have to tidy up.
    if (endedInAudit !== undefined && endedInAudit !== 'cancelled') throw new AlreadyEnded(endedInAudit)
  }

  #waitForChange(effect: ChangeEffect, atLeastMs = 0): Promise<'shown' | undefined> {
    return this.#poll(() => findChange(effect), Math.max(atLeastMs, effect.appearTimeoutMs ?? appearTimeoutMs))
  }

  /** Calls `find` at least once, and then until it finds something or the time is up. */
  #poll<T>(find: () => Promise<T | undefined>, timeoutMs: number): Promise<T | undefined> {
    const { signal, ports } = this.#run
    const { steadyNow: now, tempo = 1 } = ports
    return waitFor(find, { intervalMs: checkIntervalMs / tempo, timeoutMs }, { signal, now })
  }

  #outcomeUnknown(cause?: unknown): Unavailable {
    return new Unavailable('outcome-unknown', { service: `Proxmox ${this.#run.record.cluster}`, cause })
  }
}

/** An effect can fail after Proxmox has accepted one of its writes, as when apt fails in a terminal that was opened. */
function hasUnrefusedWrite(writeCount: number, error: unknown): boolean {
  const refusedCount = error instanceof PveError ? 1 : 0
  return writeCount > refusedCount
}

/** Writes to a power device bypass the Proxmox client. The device's error, which a UserError may wrap, says whether one arrived. */
function mayHaveReachedDevice(error: unknown): boolean {
  const original = error instanceof UserError ? error.cause : error
  return original instanceof Error && 'mayHaveTakenEffect' in original && original.mayHaveTakenEffect === true
}

/** Proxmox answers 500 wherever its code dies, which can be after it has saved the change. */
async function mayHaveSavedBeforeFailing(error: unknown, effect: ChangeEffect): Promise<boolean> {
  const isServerError = error instanceof PveError && error.method !== 'GET' && error.status === 500
  if (!isServerError) return false

  return (await bestEffort(effect.isDone(), 'an unread change counts as perhaps made')) ?? true
}

/** A read that fails counts as a change that does not show yet. */
async function findChange(effect: ChangeEffect): Promise<'shown' | undefined> {
  const isDone = await bestEffort(effect.isDone(), 'the intent stays in the journal as perhaps done')
  return isDone ? 'shown' : undefined
}

const describeTask = (step: string, { node, types, id }: TaskEffect) => ({ step, node, types, id })

/** For how many milliseconds Proxmox may still work on a request. */
function remainingRequestMs({ sentAt, state }: Intent, nowMs: number): number {
  if (state === 'failed') return 0

  // `sentAt` may come from another host, whose clock can be behind or ahead of ours.
  const remainingMs = sentAt + requestLifetimeMs + hostSlackSeconds * 1000 - nowMs
  return Math.min(requestLifetimeMs, Math.max(0, remainingMs))
}
