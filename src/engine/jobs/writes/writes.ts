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
import type { ChangeRequest, TaskRequest } from '../../../core/step-runner.ts'
import { PveError } from '../../../proxmox/errors/errors.ts'
import { mayHaveChanged } from '../journal.ts'
import type { RunScope } from '../run-options.ts'
import type { JournalEntry } from '../runs.ts'
import { waitFor } from '../wait-for.ts'
import { findOwnTask, hostSlackSeconds } from './find-own-task.ts'
import { auditJob, type JobWrite, LeasedSender, requireAllowed } from './leased-sender.ts'

const checkIntervalMs = 500
/**
 * How long Proxmox may keep processing a request after its client has gone. Resending sooner could start a second task.
 */
const requestLifetimeMs = 30_000
/** How long a change without a task can take to become visible. Proxmox waits this long for its own locks. */
const appearTimeoutMs = 10_000

interface Change<T> extends JobWrite<T> {
  /** What the request changes, such as a VMID. Shown on the card if the job fails. */
  subject: string | undefined
  /** Returns whether the change may have taken effect even though `send` threw this error. */
  mayHaveAppliedDespite?(error: unknown): Promise<boolean>
}

type Delivery<T> = { kind: 'answered'; answer: T } | { kind: 'answer-lost'; cause: unknown }

export class Writes {
  readonly #run: RunScope

  constructor(run: RunScope) {
    this.#run = run
  }

  /**
   * Starts a Proxmox task and returns its UPID. If the search finds a task that an earlier run started, returns that
   * task instead, with `wasStartedEarlier` set.
   * @throws Unavailable `outcome-unknown` if the request was sent but no task can be found
   */
  async startTaskOnce(step: string, request: TaskRequest): Promise<{ upid: string; wasStartedEarlier: boolean }> {
    const { cancellation, ports, record, stored, token } = this.#run
    const storedUpid = stored.read<string>(`upid:${step}`)
    if (storedUpid) return { upid: storedUpid, wasStartedEarlier: false }

    // No UPID is stored, but an earlier run may still have started the task. Search for it before sending the request.
    const earlierEntry = this.#readEntry(step)
    let earlierUpid = await this.#findEarlierTask(request, earlierEntry)
    earlierUpid ??= await this.findAfterLoss(() => findOwnTask(request, this.#run))
    if (earlierUpid === undefined && earlierEntry?.state === 'unanswered') throw this.#outcomeUnknown()

    const upid = earlierUpid ?? (await this.#startTask(step, request))

    // Record the task as sent even if an earlier run started it, so that a cancelled job still waits for the task to
    // finish.
    cancellation.noteSent(step)
    // Claim the task, so that another job on the same guest can't mistake it for its own.
    await ports.runs.claimTask(record.cluster, upid, record.id)
    const auditing = this.audit('upid', { upids: [upid], effect: describeTask(step, request) })
    await Promise.all([ports.runs.write(record.id, token, `upid:${step}`, upid), auditing])
    return { upid, wasStartedEarlier: earlierUpid !== undefined }
  }

  /**
   * Makes a change that doesn't start a task. Returns `made`, or `there` if the cluster is already in the desired
   * state.
   * @throws Unavailable `outcome-unknown` if the request was sent but the change doesn't become visible
   */
  async applyOnce(step: string, request: ChangeRequest): Promise<'made' | 'there'> {
    const { ports, record } = this.#run
    if (await request.isDone()) return 'there'

    // An earlier run may have sent the request already, so give the change time to appear before sending it again.
    const entry = this.#readEntry(step)
    if (entry && (await this.#waitForChange(request, remainingRequestMs(entry, ports.now())))) return 'there'
    if (await this.findAfterLoss(() => findChange(request), request.appearTimeoutMs)) return 'there'
    if (entry?.state === 'unanswered') throw this.#outcomeUnknown()

    const delivery = await this.#journalAndSend(step, {
      purpose: request.tidiesUp ? 'tidy-up' : 'change',
      subject: request.id,
      auditEntry: { effect: { step, node: record.node, types: [request.call], id: request.id } },
      send: () => request.send(),
      mayHaveAppliedDespite: async (error) => mayHaveReachedDevice(error) || mayHaveSavedBeforeFailing(error, request),
    })
    // If the response was lost, the change only counts as made once we can see it in the cluster.
    if (delivery.kind === 'answered' || (await this.#waitForChange(request))) return 'made'
    throw this.#outcomeUnknown(delivery.cause)
  }

  /** Records in the journal that we're about to ask the user to make a change by hand, such as pasting a command. */
  async recordManualChange(step: string, label: string): Promise<void> {
    const { cancellation, ports, record, token } = this.#run
    cancellation.throwIfRequested()
    const entry: JournalEntry = { sentAt: ports.now(), state: 'sent', label }
    await ports.runs.write(record.id, token, `noted:${step}`, entry)
  }

  /** Asks Proxmox to stop a task. This needs no journal entry, because stopping a task twice is harmless. */
  async stop(upid: string): Promise<void> {
    const { ports, record, token, proxmox } = this.#run
    const [, node = ''] = upid.split(':')
    const auditEntry = { effect: { step: 'stop', node, types: [] }, upids: [upid] }
    const confirmLease = () => ports.runs.requireOwner(record.id, token)
    const write = { purpose: 'stop', auditEntry, send: () => proxmox().stopTask(upid) } as const
    await new LeasedSender(this.#run, write, confirmLease).send()
  }

  /** Writes an entry about this job to the audit trail. */
  audit(kind: AuditEntry['kind'], details: Partial<AuditEntry> = {}): Promise<void> {
    return auditJob(this.#run, kind, details)
  }

  /**
   * Searches for the result of a request whose journal entry Redis may have lost. Polls `find` until a request sent
   * before the data loss would have become visible. Returns `undefined` if nothing is found or no data was lost.
   * @param takesMs how long the change can take to appear, if that is longer than `requestLifetimeMs`
   */
  async findAfterLoss<T>(find: () => Promise<T | undefined>, takesMs = 0): Promise<T | undefined> {
    const { ports, stored } = this.#run
    if (stored.lossAt === undefined) return undefined

    const sinceLossMs = Math.max(0, ports.now() - stored.lossAt)
    return this.#poll(find, Math.max(requestLifetimeMs, takesMs) - sinceLossMs)
  }

  /** Returns the UPID of a task that an earlier run started for this request, if there is one. */
  async #findEarlierTask(request: TaskRequest, entry: JournalEntry | undefined): Promise<string | undefined> {
    const { hasBegun, ports, record } = this.#run
    if (entry) return this.#poll(() => findOwnTask(request, this.#run), remainingRequestMs(entry, ports.now()))

    // Search once even without a journal entry, because a manual retry doesn't have the failed job's journal. Only the
    // very first run can safely skip the search.
    const isRetry = Boolean(record.run)
    return hasBegun || isRetry ? findOwnTask(request, this.#run) : undefined
  }

  async #startTask(step: string, request: TaskRequest): Promise<string> {
    const delivery = await this.#journalAndSend(step, {
      purpose: 'change',
      subject: request.id || request.node,
      auditEntry: { effect: describeTask(step, request) },
      send: () => request.send(),
    })
    if (delivery.kind === 'answered') return delivery.answer

    // The response was lost, so look for the task. Keep searching during an outage and after a cancellation, because we
    // can't stop a task that we haven't found.
    const find = () => bestEffort(findOwnTask(request, this.#run), 'without a task the outcome is reported as unknown')
    const upid = await this.#poll(find, requestLifetimeMs)
    if (upid === undefined) throw this.#outcomeUnknown(delivery.cause)
    return upid
  }

  /**
   * Adds the change to the journal and sends it. If that fails, records the failure in the journal and throws, unless
   * only the response was lost, in which case it returns `answer-lost`.
   */
  async #journalAndSend<T>(step: string, change: Change<T>): Promise<Delivery<T>> {
    const { card, ports } = this.#run
    requireAllowed(change.purpose, this.#run)

    const entry: JournalEntry = {
      sentAt: ports.now(),
      state: 'sent',
      label: card.labelOf(step),
      subject: change.subject,
      // This entry overwrites that of an earlier run, so carry over whether that run may have changed something.
      mayBePartlyDone: mayHaveChanged(this.#readEntry(step)),
    }
    // Redis only accepts the entry from the job's owner, so storing it is also how the sender confirms the lease.
    const sender = new LeasedSender(this.#run, change, () => {
      // A later run measures the request's lifetime from `sentAt`, so keep that current.
      entry.sentAt = ports.now()
      return this.#storeEntry(step, entry)
    })

    try {
      return { kind: 'answered', answer: await sender.send() }
    } catch (error) {
      // Flag a change that may have been applied despite the error, so that the failed job's card lists this step.
      entry.mayBePartlyDone ||= hasUnrefusedWrite(sender.writeCount, error)
      entry.mayBePartlyDone ||= (await change.mayHaveAppliedDespite?.(error)) ?? false
      const isAnswerLost = ports.isOutcomeUnknown(error)
      await this.#storeEntry(step, { ...entry, state: isAnswerLost ? 'unanswered' : 'failed' })

      if (isAnswerLost) return { kind: 'answer-lost', cause: error }
      throw ports.explain(error) ?? error
    }
  }

  /** Returns the journal entry that an earlier run has stored for the step. */
  #readEntry(step: string): JournalEntry | undefined {
    return this.#run.stored.read(`intent:${step}`)
  }

  /** Stores a journal entry, and returns the milliseconds left on the job's lease. */
  #storeEntry(step: string, entry: JournalEntry): Promise<number> {
    const { ports, record, token } = this.#run
    return ports.runs.write(record.id, token, `intent:${step}`, entry)
  }

  #waitForChange(request: ChangeRequest, atLeastMs = 0): Promise<'shown' | undefined> {
    return this.#poll(() => findChange(request), Math.max(atLeastMs, request.appearTimeoutMs ?? appearTimeoutMs))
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

  return (await bestEffort(request.isDone(), 'an unread change counts as perhaps made')) ?? true
}

/** Returns `shown` if the change is visible in the cluster, or `undefined` if it isn't yet or the check fails. */
async function findChange(request: ChangeRequest): Promise<'shown' | undefined> {
  const isDone = await bestEffort(request.isDone(), 'the entry stays in the journal as perhaps done')
  return isDone ? 'shown' : undefined
}

const describeTask = (step: string, { node, types, id }: TaskRequest) => ({ step, node, types, id })

/** Returns how many more milliseconds Proxmox may be processing the entry's request. */
function remainingRequestMs({ sentAt, state }: JournalEntry, nowMs: number): number {
  if (state === 'failed') return 0

  // Add some slack, because `sentAt` may come from another host whose clock differs from ours.
  const remainingMs = sentAt + requestLifetimeMs + hostSlackSeconds * 1000 - nowMs
  return Math.min(requestLifetimeMs, Math.max(0, remainingMs))
}
