/**
 * Sends the requests with which a job changes Proxmox ("effects"), and makes sure that a crash doesn't cause a change
 * to be made twice. Workers call `startTaskOnce` and `applyOnce` through their context (see run.ts).
 *
 * Proxmox can't detect duplicate requests, and a process can die between sending a request and storing the response. So
 * we first store an intent: a record that the request is about to be sent. If a later run finds an intent without a
 * result, it searches the cluster for the task, or for the changed state if the request doesn't start a task.
 *
 * The search lasts as long as Proxmox could still be processing the request. If it finds nothing, the next action
 * depends on the intent's state:
 * - `sent` (we crashed) or `failed` (we got an error): send the request again.
 * - `unanswered` (the response was lost): never resend. The job's remaining attempts only search, and then it fails
 *   with `outcome-unknown`.
 *
 * For example, a process dies right after requesting the start of VM 100. The next process sees the intent, finds a
 * `qmstart` task for VMID 100 that was started with Quorum's token, and returns its UPID (task ID).
 */
import type { AuditEntry } from '../../core/audit.ts'
import { Cancelled, LostJob, Unavailable, UserError } from '../../core/errors.ts'
import { bestEffort } from '../../core/observed.ts'
import type { ChangeRequest, TaskRequest } from '../../core/step-runner.ts'
import { PveError } from '../../proxmox/errors/errors.ts'
import { withSendCheck } from '../../proxmox/http/send-check.ts'
import { takeover } from '../store/queues.ts'
import { findOwnTask, hostSlackSeconds } from './find-own-task.ts'
import { mayHaveChanged } from './journal.ts'
import type { RunScope } from './run-options.ts'
import type { Intent } from './runs.ts'
import { waitFor } from './wait-for.ts'

const checkIntervalMs = 500
/**
 * How long Proxmox may keep processing a request after its client has gone. Resending sooner could start a second task.
 */
const requestLifetimeMs = 30_000
/** How long a change without a task can take to become visible. Proxmox waits this long for its own locks. */
const appearTimeoutMs = 10_000
/**
 * The fraction of the job's BullMQ lease that must remain for us to send a request. With less, another process could
 * take over before the request reaches Proxmox.
 */
const minLeaseShare = 0.3
/** How often to reconfirm that we own the job while an effect is still reading, as a fraction of the lease. */
const renewalShare = 0.2

interface Request<T> {
  /** A cancelled job may not make a new `change`, but may still `tidy-up` after an earlier one and `stop` its tasks. */
  purpose: 'change' | 'tidy-up' | 'stop'
  auditEntry: Partial<AuditEntry> & { effect: { step: string } }
  send(): Promise<T>
}

interface Change<T> extends Request<T> {
  /** What the request changes, such as a VMID. Shown on the card if the job fails. */
  subject: string | undefined
  /** Returns whether the change may have taken effect even though `send` threw this error. */
  mayHaveAppliedDespite?(error: unknown): Promise<boolean>
}

type Delivery<T> = { kind: 'answered'; answer: T } | { kind: 'answer-lost'; cause: unknown }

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

export class Effects {
  readonly #run: RunScope

  constructor(run: RunScope) {
    this.#run = run
  }

  /**
   * Starts a Proxmox task and returns its UPID. If the search finds a task that an earlier run started, returns that
   * task instead, with `adopted` set.
   * @throws Unavailable `outcome-unknown` if the request was sent but no task can be found
   */
  async startTaskOnce(step: string, effect: TaskRequest): Promise<{ upid: string; adopted: boolean }> {
    const { cancellation, ports, record, stored, token } = this.#run
    const storedUpid = stored.read<string>(`upid:${step}`)
    if (storedUpid) return { upid: storedUpid, adopted: false }

    // No UPID is stored, but an earlier run may still have started the task. Search for it before sending the request.
    const earlierIntent = stored.read<Intent>(`intent:${step}`)
    let earlierUpid = await this.#findEarlierTask(effect, earlierIntent)
    earlierUpid ??= await this.findAfterLoss(() => findOwnTask(effect, this.#run))
    if (earlierUpid === undefined && earlierIntent?.state === 'unanswered') throw this.#outcomeUnknown()

    const upid = earlierUpid ?? (await this.#startTask(step, effect))

    // Record an adopted task as sent too, so that a cancelled job still waits for the task to finish.
    cancellation.noteSent(step)
    // Claim the task, so that another job on the same guest can't adopt it.
    await ports.runs.claimTask(record.cluster, upid, record.id)
    const auditing = this.audit('upid', { upids: [upid], effect: describeTask(step, effect) })
    await Promise.all([ports.runs.write(record.id, token, `upid:${step}`, upid), auditing])
    return { upid, adopted: earlierUpid !== undefined }
  }

  /**
   * Makes a change that doesn't start a task. Returns `made`, or `there` if the cluster is already in the desired
   * state.
   * @throws Unavailable `outcome-unknown` if the request was sent but the change doesn't become visible
   */
  async applyOnce(step: string, effect: ChangeRequest): Promise<'made' | 'there'> {
    const { ports, record, stored } = this.#run
    if (await effect.isDone()) return 'there'

    // An earlier run may have sent the request already, so give the change time to appear before sending it again.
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
    // If the response was lost, the change only counts as made once we can see it in the cluster.
    if (delivery.kind === 'answered' || (await this.#waitForChange(effect))) return 'made'
    throw this.#outcomeUnknown(delivery.cause)
  }

  /** Records in the journal that we're about to ask the user to make a change by hand, such as pasting a command. */
  async recordManualChange(step: string, label: string): Promise<void> {
    const { cancellation, ports, record, token } = this.#run
    cancellation.throwIfRequested()
    const intent: Intent = { sentAt: ports.now(), state: 'sent', label }
    await ports.runs.write(record.id, token, `noted:${step}`, intent)
  }

  /** Asks Proxmox to stop a task. No intent is stored, because stopping a task twice is harmless. */
  async stop(upid: string): Promise<void> {
    const { ports, record, token, proxmox } = this.#run
    const [, node = ''] = upid.split(':')
    const auditEntry = { effect: { step: 'stop', node, types: [] }, upids: [upid] }
    const confirmLease = () => ports.runs.requireOwner(record.id, token)
    await this.#sendAsOwner({ purpose: 'stop', auditEntry, send: () => proxmox().stopTask(upid) }, { confirmLease })
  }

  /** Writes an entry about this job to the audit trail. */
  audit(kind: AuditEntry['kind'], details: Partial<AuditEntry> = {}): Promise<void> {
    const { id, cluster, requester, path } = this.#run.record
    return this.#run.ports.audit({ kind, who: requester, cluster, path, job: id, ...details })
  }

  /**
   * Searches for the result of a request whose intent Redis may have lost. Polls `find` until a request sent before the
   * data loss would have become visible. Returns `undefined` if nothing is found or no data was lost.
   * @param takesMs how long the change can take to appear, if that is longer than `requestLifetimeMs`
   */
  async findAfterLoss<T>(find: () => Promise<T | undefined>, takesMs = 0): Promise<T | undefined> {
    const { ports, stored } = this.#run
    if (stored.lossAt === undefined) return undefined

    const sinceLossMs = Math.max(0, ports.now() - stored.lossAt)
    return this.#poll(find, Math.max(requestLifetimeMs, takesMs) - sinceLossMs)
  }

  /** Returns the UPID of a task that an earlier run started for this effect, if there is one. */
  async #findEarlierTask(effect: TaskRequest, intent: Intent | undefined): Promise<string | undefined> {
    const { hasBegun, ports, record } = this.#run
    if (intent) return this.#poll(() => findOwnTask(effect, this.#run), remainingRequestMs(intent, ports.now()))

    // Search once even without an intent, because a manual retry doesn't have the failed job's intents. Only the very
    // first run can safely skip the search.
    const isRetry = Boolean(record.run)
    return hasBegun || isRetry ? findOwnTask(effect, this.#run) : undefined
  }

  async #startTask(step: string, effect: TaskRequest): Promise<string> {
    const delivery = await this.#sendWithIntent(step, {
      purpose: 'change',
      subject: effect.id || effect.node,
      auditEntry: { effect: describeTask(step, effect) },
      send: () => effect.send(),
    })
    if (delivery.kind === 'answered') return delivery.answer

    // The response was lost, so look for the task. Keep searching during an outage and after a cancellation, because we
    // can't stop a task that we haven't found.
    const find = () => bestEffort(findOwnTask(effect, this.#run), 'without a task the outcome is reported as unknown')
    const upid = await this.#poll(find, requestLifetimeMs)
    if (upid === undefined) throw this.#outcomeUnknown(delivery.cause)
    return upid
  }

  /**
   * Stores the intent and sends the change. If that fails, records the failure in the intent and throws, unless only
   * the response was lost, in which case it returns `answer-lost`.
   */
  async #sendWithIntent<T>(step: string, change: Change<T>): Promise<Delivery<T>> {
    const { card, ports, record, stored, token } = this.#run
    const { purpose, subject, mayHaveAppliedDespite = async () => false } = change
    this.#requireAllowed(purpose)

    // The new intent overwrites that of an earlier run. Carry this flag over so that the earlier changes stay in the
    // journal.
    const mayBePartlyDone = mayHaveChanged(stored.read<Intent>(`intent:${step}`))
    const intent: Intent = { sentAt: ports.now(), state: 'sent', label: card.labelOf(step), subject, mayBePartlyDone }
    const storeIntent = (state: Intent['state']) =>
      ports.runs.write(record.id, token, `intent:${step}`, { ...intent, state })
    // Storing the intent also confirms the lease, because Redis only accepts it from the job's owner. Update `sentAt`
    // each time, since a later run measures the request's lifetime from it.
    const confirmLease = (): Promise<number> => {
      intent.sentAt = ports.now()
      return storeIntent('sent')
    }

    let writeCount = 0
    try {
      const answer = await this.#sendAsOwner(change, { confirmLease, onWrite: () => writeCount++ })
      return { kind: 'answered', answer }
    } catch (error) {
      // Flag a change that may have been applied despite the error, so that the failed job's card lists this step.
      intent.mayBePartlyDone ||= hasUnrefusedWrite(writeCount, error) || (await mayHaveAppliedDespite(error))
      const isAnswerLost = ports.isOutcomeUnknown(error)
      await storeIntent(isAnswerLost ? 'unanswered' : 'failed')

      if (isAnswerLost) return { kind: 'answer-lost', cause: error }
      throw ports.explain(error) ?? error
    }
  }

  /**
   * Sends a request, but only while this process holds the job's lease. A process can freeze at any point and wake up
   * after the next owner has sent the same request, so we check the lease again right before the first byte of each
   * write.
   * @param confirmLease returns the milliseconds left on the lease, or throws `LostJob`
   * @param onWrite called right before each write request goes to Proxmox
   */
  async #sendAsOwner<T>(
    { purpose, auditEntry, send }: Request<T>,
    { confirmLease, onWrite }: { confirmLease(): Promise<number>; onWrite?(): void },
  ): Promise<T> {
    const { cancellation, ports, record } = this.#run
    // Record the request before sending it. `actedJobs` is stored on this host, so it survives data loss in Redis.
    await Promise.all([this.audit('effect', auditEntry), ports.actedJobs?.add(record.id, 'acted')])
    const auditUnsent = () => this.audit('unsent', auditEntry).catch(() => {})

    const leaseMs = ports.takeoverMs ?? takeover.lockDuration
    let ownedUntilMs = 0
    const confirmOwner = async (): Promise<void> => {
      // Measure from before the call. If we measured from Redis's response, a freeze would make us overestimate the
      // lease.
      const askedAtMs = performance.now()
      ownedUntilMs = askedAtMs + (await confirmLease())
    }

    // Confirm that we own the job and have enough of the lease left. If not, record that the request wasn't sent after
    // all.
    try {
      await confirmOwner()
      const isLeaseEnding = ownedUntilMs - performance.now() < minLeaseShare * leaseMs
      if (isLeaseEnding) throw new LostJob(`job ${record.id} may be lost any moment`)
      // Check again, because the job may have been cancelled during the writes above.
      this.#requireAllowed(purpose)
    } catch (error) {
      await auditUnsent()
      throw error
    }

    // Keep confirming the lease until the first write. An effect may read first, and a slow read can outlast the lease.
    const renew = () => bestEffort(confirmOwner(), 'without a confirmation the time runs out, and nothing is sent')
    const renewal = setInterval(renew, renewalShare * leaseMs)
    let hasWritten = false
    const beforeWrite = (): void => {
      clearInterval(renewal)
      // A guard can read for minutes before the first write, so the job may have been cancelled in the meantime.
      if (!hasWritten) this.#requireAllowed(purpose)
      if (performance.now() >= ownedUntilMs) throw new LostJob(`job ${record.id} was lost before the request was sent`)
      hasWritten = true
      onWrite?.()
    }

    try {
      // From here on, a cancellation lets the worker read back its result, unless the worker is `interruptible`.
      cancellation.noteSent(auditEntry.effect.step)
      return await withSendCheck(beforeWrite, send)
    } catch (error) {
      // Power devices bypass the Proxmox client, so `hasWritten` only proves something for these errors.
      const isHeldBack = error instanceof Cancelled || (error instanceof UserError && error.cause === undefined)
      if (error instanceof LostJob || (isHeldBack && !hasWritten)) await auditUnsent()
      throw error
    } finally {
      clearInterval(renewal)
    }
  }

  /**
   * Throws if the job may no longer send a request with this purpose. Stopping a task is always allowed.
   * @throws LostJob, Cancelled, AlreadyEnded
   */
  #requireAllowed(purpose: Request<unknown>['purpose']): void {
    const { cancellation, endedInAudit, signal } = this.#run
    if (purpose === 'stop') return

    signal.throwIfAborted()
    if (purpose === 'change') cancellation.throwIfRequested()
    // Ignore `cancelled` here. The audit trail records it as soon as a user asks, when the job may still have to tidy
    // up.
    if (endedInAudit !== undefined && endedInAudit !== 'cancelled') throw new AlreadyEnded(endedInAudit)
  }

  #waitForChange(effect: ChangeRequest, atLeastMs = 0): Promise<'shown' | undefined> {
    return this.#poll(() => findChange(effect), Math.max(atLeastMs, effect.appearTimeoutMs ?? appearTimeoutMs))
  }

  /** Calls `find` at least once, and repeats until it returns a result. Returns `undefined` on timeout. */
  #poll<T>(find: () => Promise<T | undefined>, timeoutMs: number): Promise<T | undefined> {
    const { signal, ports } = this.#run
    const { steadyNow: now, tempo = 1 } = ports
    return waitFor(find, { intervalMs: checkIntervalMs / tempo, timeoutMs }, { signal, now })
  }

  #outcomeUnknown(cause?: unknown): Unavailable {
    return new Unavailable('outcome-unknown', { service: `Proxmox ${this.#run.record.cluster}`, cause })
  }
}

/**
 * Returns whether a failed effect sent a write that Proxmox didn't reject. A `PveError` counts as one rejection. For
 * example, Proxmox may open a terminal successfully, and `apt` then fails inside it.
 */
function hasUnrefusedWrite(writeCount: number, error: unknown): boolean {
  const refusedCount = error instanceof PveError ? 1 : 0
  return writeCount > refusedCount
}

/**
 * Returns whether a failed command may have reached a power device. These commands bypass the Proxmox client, so we
 * rely on a flag in the device's error, which may be wrapped in a `UserError`.
 */
function mayHaveReachedDevice(error: unknown): boolean {
  const original = error instanceof UserError ? error.cause : error
  return original instanceof Error && 'mayHaveTakenEffect' in original && original.mayHaveTakenEffect === true
}

/**
 * Returns whether a write that failed with status 500 may have been saved anyway. Proxmox responds with 500 wherever
 * its code dies, which can be after saving, so check the actual state. If that check fails too, assume it was saved.
 */
async function mayHaveSavedBeforeFailing(error: unknown, effect: ChangeRequest): Promise<boolean> {
  const isServerError = error instanceof PveError && error.method !== 'GET' && error.status === 500
  if (!isServerError) return false

  return (await bestEffort(effect.isDone(), 'an unread change counts as perhaps made')) ?? true
}

/** Returns `shown` if the change is visible in the cluster, or `undefined` if it isn't yet or the check fails. */
async function findChange(effect: ChangeRequest): Promise<'shown' | undefined> {
  const isDone = await bestEffort(effect.isDone(), 'the intent stays in the journal as perhaps done')
  return isDone ? 'shown' : undefined
}

const describeTask = (step: string, { node, types, id }: TaskRequest) => ({ step, node, types, id })

/** Returns how many more milliseconds Proxmox may be processing the intent's request. */
function remainingRequestMs({ sentAt, state }: Intent, nowMs: number): number {
  if (state === 'failed') return 0

  // Add some slack, because `sentAt` may come from another host whose clock differs from ours.
  const remainingMs = sentAt + requestLifetimeMs + hostSlackSeconds * 1000 - nowMs
  return Math.min(requestLifetimeMs, Math.max(0, remainingMs))
}
