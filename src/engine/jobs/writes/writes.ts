/**
 * Sends the requests with which a job changes Proxmox, and makes sure that a crash doesn't cause a change to be made
 * twice. This is what `step.task` and `step.change` call.
 *
 * Proxmox can't detect duplicate requests, and a process can die between sending a request and storing the response. So
 * we first add an entry to the job's journal. If a later run finds an entry without a result, it searches the cluster
 * for the task, or for the changed state if the request doesn't start a task.
 *
 * The search lasts as long as Proxmox could still be processing the request. If it finds nothing, the next action
 * depends on the entry's state:
 * - `sent` (we crashed) or `failed` (we got an error): send the request again.
 * - `unanswered` (the response was lost): never resend. The job's remaining attempts only search, and then it fails
 *   with `outcome-unknown`.
 *
 * For example, a process dies right after requesting the start of VM 100. The next process sees the entry, finds a
 * `qmstart` task for VMID 100 that was started with Quorum's token, and returns its UPID (task ID).
 */
import type { AuditEntry } from '../../../core/audit.ts'
import { Unavailable, UserError } from '../../../core/errors.ts'
import { bestEffort } from '../../../core/observed.ts'
import { retryNumberOf } from '../../../core/order.ts'
import type { ChangeRequest, TaskRequest } from '../../../core/step-runner.ts'
import { PveError } from '../../../proxmox/errors/errors.ts'
import type { JournalEntry } from '../job-store.ts'
import type { RunScope } from '../run-options.ts'
import { waitFor } from '../wait-for.ts'
import { findOwnTask, hostSlackSeconds } from './find-own-task.ts'
import { JournalEntryWriter, readEarlierEntry } from './journal-entry-writer.ts'
import { auditJob, type JobWrite, LeasedSender, requireAllowed } from './leased-sender.ts'

const checkIntervalMs = 500
/**
 * How long Proxmox may keep processing a request after its client has gone. Resending sooner could start a second task.
 */
const requestLifetimeMs = 30_000
/** How long a change without a task can take to become visible. Proxmox waits this long for its own locks. */
const defaultAppearTimeoutMs = 10_000

interface Change<T> extends JobWrite<T> {
  /** What the request changes, such as a VMID. Shown on the card if the job fails. */
  subject: string | undefined
  /** Returns whether the change may have taken effect even though `send` threw this error. */
  mayHaveAppliedDespite?(error: unknown): Promise<boolean>
}

type SendResult<T> = { kind: 'answered'; response: T } | { kind: 'unanswered'; cause: unknown }

export class Writes {
  readonly #scope: RunScope

  constructor(scope: RunScope) {
    this.#scope = scope
  }

  /**
   * Starts a Proxmox task and returns its UPID. If the search finds a task that an earlier run started, returns that
   * task instead, with `wasStartedEarlier` set.
   * @throws Unavailable `outcome-unknown` if the request was sent but no task can be found
   */
  async startTaskOnce(step: string, request: TaskRequest): Promise<{ upid: string; wasStartedEarlier: boolean }> {
    const { cancellation, ports, record, stored, token } = this.#scope
    const storedUpid = stored.read<string>(`upid:${step}`)
    if (storedUpid) return { upid: storedUpid, wasStartedEarlier: false }

    // No UPID is stored, but an earlier run may still have started the task. Search for it before sending the request.
    const earlierUpid = await this.#findEarlierTask(step, request)
    const upid = earlierUpid ?? (await this.#startTask(step, request))

    // Record the task as sent even if an earlier run started it, so that a cancelled job still waits for the task to
    // finish.
    cancellation.noteSent(step)
    // Reserve the task, so that another job on the same guest can't mistake it for its own.
    await ports.jobStore.reserveTask(record.cluster, upid, record.id)
    const auditing = this.audit('upid', { upids: [upid], effect: describeTask(step, request) })
    await Promise.all([ports.jobStore.write(record.id, token, `upid:${step}`, upid), auditing])
    return { upid, wasStartedEarlier: earlierUpid !== undefined }
  }

  /**
   * Makes a change that doesn't start a task. Returns `made`, or `there` if the cluster is already in the desired
   * state. The result is stored with the step, where ../journal.ts reads it.
   * @throws Unavailable `outcome-unknown` if the request was sent but the change doesn't become visible
   */
  async applyOnce(step: string, request: ChangeRequest): Promise<'made' | 'there'> {
    if (await request.isDone()) return 'there'
    if (await this.#waitForEarlierChange(step, request)) return 'there'

    await this.#makeChange(step, request)
    return 'made'
  }

  /** Records in the journal that we're about to ask the user to make a change by hand, such as pasting a command. */
  async recordManualChange(step: string, label: string): Promise<void> {
    const { cancellation, ports, record, token } = this.#scope
    cancellation.throwIfRequested()
    const entry: JournalEntry = { sentAt: ports.now(), state: 'sent', label }
    await ports.jobStore.write(record.id, token, `noted:${step}`, entry)
  }

  /** Asks Proxmox to stop a task. This needs no journal entry, because stopping a task twice is harmless. */
  async stop(upid: string): Promise<void> {
    const { ports, record, token, proxmox } = this.#scope
    // A UPID has the form `UPID:NODE:…`.
    const [, node = ''] = upid.split(':')
    const auditEntry = { effect: { step: 'stop', node, types: [] }, upids: [upid] }
    const confirmLease = () => ports.jobStore.requireOwner(record.id, token)
    const write: JobWrite<void> = { purpose: 'stop', auditEntry, send: () => proxmox().stopTask(upid) }
    await new LeasedSender(this.#scope, write, confirmLease).send()
  }

  /** Writes an entry about this job to the audit trail. */
  audit(kind: AuditEntry['kind'], details: Partial<AuditEntry> = {}): Promise<void> {
    return auditJob(this.#scope, kind, details)
  }

  /**
   * Searches for the result of a request whose journal entry Redis may have lost. Polls `find` until a request sent
   * before the data loss would have become visible. Returns `undefined` if nothing is found or no data was lost.
   * @param takesMs how long the change can take to appear, if that is longer than `requestLifetimeMs`
   */
  async findAfterLoss<T>(find: () => Promise<T | undefined>, takesMs?: number): Promise<T | undefined> {
    const timeoutMs = this.#remainingAfterLossMs(takesMs)
    return timeoutMs === undefined ? undefined : this.#poll(find, timeoutMs)
  }

  /**
   * Returns the UPID of a task that an earlier run started for this request, or `undefined` if it is safe to send it.
   * @throws Unavailable `outcome-unknown` if an earlier run lost the response and no task can be found
   */
  async #findEarlierTask(step: string, request: TaskRequest): Promise<string | undefined> {
    const { isResumed, ports, record } = this.#scope
    const entry = readEarlierEntry(this.#scope, step)
    const findTask = () => findOwnTask(request, this.#scope)
    const isManualRetry = retryNumberOf(record) > 0

    let upid: string | undefined
    if (entry) {
      upid = await this.#poll(findTask, remainingRequestMs(entry, ports.now()))
    } else if (isResumed || isManualRetry) {
      // Search once even without a journal entry, because a manual retry doesn't have the failed job's journal. Only
      // the very first run can safely skip the search.
      upid = await findTask()
    }
    upid ??= await this.findAfterLoss(findTask)

    if (upid === undefined && entry?.state === 'unanswered') throw this.#outcomeUnknown()
    return upid
  }

  /**
   * Gives a change that an earlier run may have sent time to appear. Returns `false` if it is safe to send it.
   * @throws Unavailable `outcome-unknown` if an earlier run lost the response and the change doesn't appear
   */
  async #waitForEarlierChange(step: string, request: ChangeRequest): Promise<boolean> {
    const entry = readEarlierEntry(this.#scope, step)
    if (entry) {
      const timeoutMs = Math.max(remainingRequestMs(entry, this.#scope.ports.now()), appearTimeoutOf(request))
      if (await this.#appearsWithin(timeoutMs, request)) return true
    }

    const afterLossMs = this.#remainingAfterLossMs(request.appearTimeoutMs)
    if (afterLossMs !== undefined && (await this.#appearsWithin(afterLossMs, request))) return true

    if (entry?.state === 'unanswered') throw this.#outcomeUnknown()
    return false
  }

  async #startTask(step: string, request: TaskRequest): Promise<string> {
    const result = await this.#journalAndSend(step, {
      purpose: 'change',
      subject: request.id || request.node,
      auditEntry: { effect: describeTask(step, request) },
      send: () => request.send(),
    })
    if (result.kind === 'answered') return result.response

    // The response was lost, so look for the task. Keep searching during an outage and after a cancellation, because we
    // can't stop a task that we haven't found.
    const find = () =>
      bestEffort(findOwnTask(request, this.#scope), 'without a task the outcome is reported as unknown')
    const upid = await this.#poll(find, requestLifetimeMs)
    if (upid === undefined) throw this.#outcomeUnknown(result.cause)
    return upid
  }

  async #makeChange(step: string, request: ChangeRequest): Promise<void> {
    const result = await this.#journalAndSend(step, {
      purpose: request.tidiesUp ? 'tidy-up' : 'change',
      subject: request.id,
      auditEntry: { effect: { step, node: this.#scope.record.node, types: [request.call], id: request.id } },
      send: () => request.send(),
      mayHaveAppliedDespite: async (error) => mayHaveReachedDevice(error) || mayHaveSavedBeforeFailing(error, request),
    })
    if (result.kind === 'answered') return

    // The response was lost, so the change only counts as made once we can see it in the cluster.
    const hasAppeared = await this.#appearsWithin(appearTimeoutOf(request), request)
    if (!hasAppeared) throw this.#outcomeUnknown(result.cause)
  }

  /**
   * Adds the change to the journal and sends it. If that fails, records the failure in the journal and throws, unless
   * only the response was lost, in which case it returns `unanswered`.
   */
  async #journalAndSend<T>(step: string, change: Change<T>): Promise<SendResult<T>> {
    const { ports } = this.#scope
    requireAllowed(change.purpose, this.#scope)

    const entry = new JournalEntryWriter(this.#scope, step, change.subject)
    // The sender stores the entry before it sends anything. Redis only accepts it from the job's owner, so the same
    // write confirms that this process still holds the job's lease.
    const sender = new LeasedSender(this.#scope, change, () => entry.recordSending())

    try {
      return { kind: 'answered', response: await sender.send() }
    } catch (error) {
      // Flag a change that may have been applied despite the error, so that the failed job's card lists this step.
      const mayBePartlyDone = entry.mayHaveChangedEarlier || (await mayHaveApplied(change, sender.writeCount, error))
      const state = ports.isOutcomeUnknown(error) ? 'unanswered' : 'failed'
      await entry.recordFailure({ state, mayBePartlyDone })

      if (state === 'unanswered') return { kind: 'unanswered', cause: error }
      throw ports.explain(error) ?? error
    }
  }

  /**
   * Returns how much longer a request that was sent before Redis lost data can take to become visible, which is
   * negative once that time is over. Returns `undefined` if no data was lost.
   */
  #remainingAfterLossMs(takesMs = 0): number | undefined {
    const { ports, stored } = this.#scope
    if (stored.lossAt === undefined) return undefined

    const sinceLossMs = Math.max(0, ports.now() - stored.lossAt)
    return Math.max(requestLifetimeMs, takesMs) - sinceLossMs
  }

  /** Returns whether the change becomes visible in the cluster in time. A check that fails counts as "not yet". */
  async #appearsWithin(timeoutMs: number, request: ChangeRequest): Promise<boolean> {
    const check = async (): Promise<true | undefined> => {
      const isDone = await bestEffort(request.isDone(), 'the entry stays in the journal as perhaps done')
      return isDone ? true : undefined
    }
    return (await this.#poll(check, timeoutMs)) ?? false
  }

  /** Calls `find` at least once, and repeats until it returns a result. Returns `undefined` on timeout. */
  #poll<T>(find: () => Promise<T | undefined>, timeoutMs: number): Promise<T | undefined> {
    const { signal, ports } = this.#scope
    const { steadyNow: now, tempo = 1 } = ports
    return waitFor(find, { intervalMs: checkIntervalMs / tempo, timeoutMs }, { signal, now })
  }

  #outcomeUnknown(cause?: unknown): Unavailable {
    return new Unavailable('outcome-unknown', { service: `Proxmox ${this.#scope.record.cluster}`, cause })
  }
}

/** Returns whether a change may have taken effect although sending it threw `error`. */
async function mayHaveApplied<T>(change: Change<T>, writeCount: number, error: unknown): Promise<boolean> {
  if (hasUnrefusedWrite(writeCount, error)) return true
  return (await change.mayHaveAppliedDespite?.(error)) ?? false
}

/**
 * Returns whether a failed request sent a write that Proxmox didn't reject. A `PveError` counts as one rejection. For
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
async function mayHaveSavedBeforeFailing(error: unknown, request: ChangeRequest): Promise<boolean> {
  const isServerError = error instanceof PveError && error.method !== 'GET' && error.status === 500
  if (!isServerError) return false

  return (await bestEffort(request.isDone(), 'a change that cannot be read back counts as perhaps made')) ?? true
}

const appearTimeoutOf = (request: ChangeRequest): number => request.appearTimeoutMs ?? defaultAppearTimeoutMs

const describeTask = (step: string, { node, types, id }: TaskRequest) => ({ step, node, types, id })

/** Returns how many more milliseconds Proxmox may be processing the entry's request. */
function remainingRequestMs({ sentAt, state }: JournalEntry, nowMs: number): number {
  if (state === 'failed') return 0

  // Add some slack, because `sentAt` may come from another host whose clock differs from ours.
  const remainingMs = sentAt + requestLifetimeMs + hostSlackSeconds * 1000 - nowMs
  return Math.min(requestLifetimeMs, Math.max(0, remainingMs))
}
