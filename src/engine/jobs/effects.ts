/**
 * Sends the requests by which a job changes Proxmox ("effects"), and keeps a crash from making a change twice.
 *
 * Proxmox cannot recognize a repeated request, and a process can die between sending one and storing the answer. So an
 * intent, a note that the request is about to be sent, is stored first. A later run that finds an intent without a
 * result searches the cluster: for the task (its id is a UPID), or for the changed state if the request starts no task.
 *
 * If the search finds nothing for as long as Proxmox could still be working on the request, the intent's state decides.
 * After `sent` (a crash) or `failed` (an error), the request is sent again. After `unanswered` (its answer was lost),
 * it is never sent again, and the outcome is reported as unknown.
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
import type { Cancellation } from './cancellation.ts'
import { findOwnTask, hostSlackSeconds } from './find-own-task.ts'
import { mayHaveChanged } from './journal.ts'
import type { RunOptions } from './run-options.ts'
import type { Intent } from './runs.ts'
import { waitFor } from './wait-for.ts'

const checkIntervalMs = 500
/**
 * How long Proxmox may still work on a request whose answer nobody waits for any more. Until then the request is not sent
 * again, since its task may only be about to begin.
 */
const requestLifetimeMs = 30_000
/** How long a change without a task may take to show: Proxmox waits this long for its own locks. */
const appearTimeoutMs = 10_000
/** With a smaller share of its lock's time left, another process may take the job before Proxmox has the request. */
const minOwnedShare = 0.3
/** How often, as a share of the lock's time, an effect that is still reading confirms that it owns the job. */
const renewalShare = 0.2

interface Options extends RunOptions {
  signal: AbortSignal
  cancellation: Cancellation
  labelOf(step: string): string
}

/** Thrown instead of sending anything for a job that has ended before. */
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
  readonly #options: Options

  constructor(options: Options) {
    this.#options = options
  }

  /**
   * Causes one Proxmox task, or finds the one that an earlier run has caused (`adopted`).
   * @param field names the effect among the stored results of the job
   * @throws Unavailable `outcome-unknown` when the request was sent and no task can be found
   */
  async startTaskOnce(field: string, effect: TaskEffect): Promise<{ upid: string; adopted: boolean }> {
    const { ports, record, stored, token } = this.#options

    const storedUpid = stored.read<string>(`upid:${field}`)
    if (storedUpid) return { upid: storedUpid, adopted: false }

    const earlierIntent = stored.read<Intent>(`intent:${field}`)
    let earlierUpid = await this.#findEarlierTask(effect, earlierIntent)
    earlierUpid ??= await this.findAfterLoss(() => findOwnTask(effect, this.#options))
    if (earlierUpid === undefined && earlierIntent?.state === 'unanswered') throw this.#outcomeUnknown()

    const upid = earlierUpid ?? (await this.#startTask(field, effect))

    this.#options.cancellation.noteSent(field)
    await ports.runs.claimTask(record.cluster, upid, record.id)
    const auditing = this.audit('upid', { upids: [upid], effect: describeTask(field, effect) })
    await Promise.all([ports.runs.write(record.id, token, `upid:${field}`, upid), auditing])
    return { upid, adopted: earlierUpid !== undefined }
  }

  /**
   * Makes a change that has no task (`made`), unless the cluster is already as wanted (`there`).
   * @throws Unavailable `outcome-unknown` when the request was sent and its change does not show
   */
  async applyOnce(field: string, effect: ChangeEffect): Promise<'made' | 'there'> {
    const { ports, record, stored } = this.#options
    if (await effect.isDone()) return 'there'

    const earlierIntent = stored.read<Intent>(`intent:${field}`)
    if (earlierIntent) {
      const hasShown = await this.#waitForChange(effect, remainingRequestMs(earlierIntent, ports.now()))
      if (hasShown) return 'there'
    }
    if (await this.findAfterLoss(() => findChange(effect), effect.appearTimeoutMs)) return 'there'
    if (earlierIntent?.state === 'unanswered') throw this.#outcomeUnknown()

    const purpose = effect.tidiesUp ? 'tidy-up' : 'change'
    this.#requireAllowed(purpose)

    const intent = this.#newIntent(field, effect.id)
    let requestCount = 0
    try {
      await this.#send({
        purpose,
        request: () => effect.send(),
        entry: { effect: { step: field, node: record.node, types: [effect.call], id: effect.id } },
        prepare: () => this.#storeSentIntent(field, intent),
        onRequest: () => requestCount++,
      })
    } catch (error) {
      intent.mayBePartlyDone ||=
        hasUnrefusedRequest(requestCount, error) ||
        mayHaveReachedDevice(error) ||
        (await mayHaveAppliedDespite(error, effect))
      await this.#throwUnlessAnswerWasLost(field, intent, error)

      const hasShown = await this.#waitForChange(effect)
      if (!hasShown) throw this.#outcomeUnknown(error)
    }
    return 'made'
  }

  /** Records in the journal that a person is about to be asked to make a change, such as by pasting a command. */
  async recordManualChange(field: string, label: string): Promise<void> {
    const { cancellation, ports, record, token } = this.#options
    cancellation.throwIfRequested()
    await ports.runs.write(record.id, token, `noted:${field}`, {
      sentAt: ports.now(),
      state: 'sent',
      label,
    } satisfies Intent)
  }

  /** Asks Proxmox to stop a task of this job. That is allowed also after the job was cancelled. */
  async stop(upid: string): Promise<void> {
    const { ports, record, token, proxmox } = this.#options
    const [, node = ''] = upid.split(':')

    await this.#send({
      purpose: 'stop',
      request: () => proxmox().stopTask(upid),
      entry: { effect: { step: 'stop', node, types: [] }, upids: [upid] },
      prepare: () => ports.runs.requireOwner(record.id, token),
    })
  }

  /** Writes an entry about this job into the audit trail. */
  audit(kind: AuditEntry['kind'], more: Partial<AuditEntry> = {}): Promise<void> {
    const { id, cluster, requester, path } = this.#options.record
    return this.#options.ports.audit({ kind, who: requester, cluster, path, job: id, ...more })
  }

  /**
   * When Redis has lost data, it may have lost an intent too. This searches for the result for as long as a request from
   * before the loss may take to show.
   */
  async findAfterLoss<T>(find: () => Promise<T | undefined>, takesMs = 0): Promise<T | undefined> {
    const { ports, stored } = this.#options
    if (stored.lossAt === undefined) return undefined

    const sinceLossMs = Math.max(0, ports.now() - stored.lossAt)
    return this.#waitFor(find, Math.max(requestLifetimeMs, takesMs) - sinceLossMs)
  }

  async #startTask(field: string, effect: TaskEffect): Promise<string> {
    this.#requireAllowed('change')

    const intent = this.#newIntent(field, effect.id || effect.node)
    let requestCount = 0
    try {
      return await this.#send({
        purpose: 'change',
        request: () => effect.send(),
        entry: { effect: describeTask(field, effect) },
        prepare: () => this.#storeSentIntent(field, intent),
        onRequest: () => requestCount++,
      })
    } catch (error) {
      intent.mayBePartlyDone ||= hasUnrefusedRequest(requestCount, error)
      await this.#throwUnlessAnswerWasLost(field, intent, error)

      const upid = await this.#waitForUnansweredTask(effect)
      if (upid === undefined) throw this.#outcomeUnknown(error)
      return upid
    }
  }

  /**
   * Sends a request. It is written into the audit trail first; without that, nothing is sent. With the connection ready it is
   * checked again that this process owns the job, since a process can be frozen at any moment.
   * @throws LostJob when another process owns the job by now
   * @throws Cancelled, AlreadyEnded
   */
  async #send<T>({ purpose, request, entry, prepare, onRequest }: SendOptions<T>): Promise<T> {
    const { cancellation, ports, record } = this.#options
    await Promise.all([this.audit('effect', entry), ports.actedJobs?.add(record.id, 'acted')])

    const lockMs = ports.takeoverMs ?? takeover.lockDuration
    let ownedUntilMs = 0
    const confirmOwner = async (): Promise<void> => {
      const askedAtMs = performance.now()
      ownedUntilMs = askedAtMs + (await prepare())
    }

    let hasBegunSending = false
    let renewal: NodeJS.Timeout | undefined
    try {
      await confirmOwner()
      const minOwnedMs = minOwnedShare * lockMs
      if (ownedUntilMs - performance.now() < minOwnedMs) throw new LostJob(`job ${record.id} may be lost any moment`)
      if (purpose !== 'stop') this.#requireAllowed(purpose)

      // An effect may read before it writes, and a slow read can outlast one period of the lock.
      const renew = () => bestEffort(confirmOwner(), 'without a confirmation the time runs out, and nothing is sent')
      renewal = setInterval(renew, renewalShare * lockMs)

      const checkOwner = () => {
        clearInterval(renewal)
        if (performance.now() >= ownedUntilMs)
          throw new LostJob(`job ${record.id} was lost before the request was sent`)
        onRequest?.()
      }
      hasBegunSending = true
      cancellation.noteSent(entry.effect.step)
      return await withSendCheck(checkOwner, request)
    } catch (error) {
      const isUnsent = !hasBegunSending || error instanceof LostJob
      if (isUnsent) await this.audit('unsent', entry).catch(() => {})
      throw error
    } finally {
      clearInterval(renewal)
    }
  }

  /** @throws LostJob, Cancelled, AlreadyEnded */
  #requireAllowed(purpose: 'change' | 'tidy-up'): void {
    const { cancellation, endedInAudit, signal } = this.#options
    signal.throwIfAborted()
    if (purpose === 'change') cancellation.throwIfRequested()
    if (endedInAudit !== undefined && endedInAudit !== 'cancelled') throw new AlreadyEnded(endedInAudit)
  }

  /** Stores how a request has failed. It returns only if Proxmox may have carried the request out all the same. */
  async #throwUnlessAnswerWasLost(field: string, intent: Intent, error: unknown): Promise<void> {
    const { isOutcomeUnknown, explain } = this.#options.ports
    const isAnswerLost = isOutcomeUnknown(error)

    await this.#storeIntent(field, { ...intent, state: isAnswerLost ? 'unanswered' : 'failed' })
    if (!isAnswerLost) throw explain(error) ?? error
  }

  /** A new intent replaces that of an earlier attempt, so it must remember whether that one changed anything. */
  #newIntent(field: string, subject: string | undefined): Intent {
    const { ports, stored, labelOf } = this.#options
    const mayBePartlyDone = mayHaveChanged(stored.read<Intent>(`intent:${field}`))
    return { sentAt: ports.now(), state: 'sent', label: labelOf(field), subject, mayBePartlyDone }
  }

  /** A later run counts the lifetime of the request from `sentAt`, so that time follows each confirmation. */
  #storeSentIntent(field: string, intent: Intent): Promise<number> {
    intent.sentAt = this.#options.ports.now()
    return this.#storeIntent(field, intent)
  }

  /** @returns for how many milliseconds this process still owns the job */
  #storeIntent(field: string, intent: Intent): Promise<number> {
    const { ports, record, token } = this.#options
    return ports.runs.write(record.id, token, `intent:${field}`, intent)
  }

  /** Resolves with whether a change that was sent shows in time. */
  async #waitForChange(effect: ChangeEffect, atLeastMs = 0): Promise<boolean> {
    const timeoutMs = Math.max(atLeastMs, effect.appearTimeoutMs ?? appearTimeoutMs)
    const change = await this.#waitFor(() => findChange(effect), timeoutMs)
    return change !== undefined
  }

  /** With an intent, the search lasts for as long as Proxmox may still be working on that request. */
  async #findEarlierTask(effect: TaskEffect, intent: Intent | undefined): Promise<string | undefined> {
    const { hasBegun, ports, record } = this.#options
    if (intent) return this.#waitFor(() => findOwnTask(effect, this.#options), remainingRequestMs(intent, ports.now()))

    const mayHaveActed = hasBegun || Boolean(record.run)
    return mayHaveActed ? findOwnTask(effect, this.#options) : undefined
  }

  /**
   * Waits for the task of a request whose answer was lost just now. This goes on while the cluster does not answer, and also
   * when the job is cancelled, because a task that is not found cannot be stopped.
   */
  async #waitForUnansweredTask(effect: TaskEffect): Promise<string | undefined> {
    const findTask = () =>
      bestEffort(findOwnTask(effect, this.#options), 'without a task the outcome is reported as unknown')
    return this.#waitFor(findTask, requestLifetimeMs)
  }

  #waitFor<T>(find: () => Promise<T | undefined>, timeoutMs: number) {
    const { signal, ports } = this.#options
    const { steadyNow: now, tempo = 1 } = ports
    return waitFor(find, { intervalMs: checkIntervalMs / tempo, timeoutMs }, { signal, now })
  }

  #outcomeUnknown(cause?: unknown): Unavailable {
    return new Unavailable('outcome-unknown', { service: `Proxmox ${this.#options.record.cluster}`, cause })
  }
}

interface SendOptions<T> {
  purpose: 'change' | 'tidy-up' | 'stop'
  request(): Promise<T>
  /** What the audit trail says about the request. */
  entry: Partial<AuditEntry> & { effect: { step: string } }
  /** Runs repeatedly until the first write leaves, and resolves with the milliseconds for which this process still owns the job. */
  prepare(): Promise<number>
  /** Is called for each write that leaves for Proxmox. */
  onRequest?(): void
}

/** An effect can fail after Proxmox has accepted a request of it, as when apt fails in a terminal that was opened. */
function hasUnrefusedRequest(requestCount: number, error: unknown): boolean {
  const refusedCount = error instanceof PveError ? 1 : 0
  return requestCount > refusedCount
}

/** Requests to a power device are not counted. Its error, which a UserError may wrap, says whether one arrived. */
function mayHaveReachedDevice(error: unknown): boolean {
  const original = error instanceof UserError ? error.cause : error
  return original instanceof Error && 'mayHaveTakenEffect' in original && original.mayHaveTakenEffect === true
}

/** Proxmox answers 500 wherever its code dies, which can be after it has saved the change. */
async function mayHaveAppliedDespite(error: unknown, effect: ChangeEffect): Promise<boolean> {
  const isServerError = error instanceof PveError && error.method !== 'GET' && error.status === 500
  if (!isServerError) return false

  return (await bestEffort(effect.isDone(), 'an unread change counts as perhaps made')) ?? true
}

/** A read that fails counts as a change that does not show yet. */
async function findChange(effect: ChangeEffect): Promise<'shown' | undefined> {
  const isDone = await bestEffort(effect.isDone(), 'the intent stays in the journal as perhaps done')
  return isDone ? 'shown' : undefined
}

function describeTask(step: string, { node, types, id }: TaskEffect) {
  return { step, node, types, id }
}

/** For how many milliseconds Proxmox may still work on a request. */
function remainingRequestMs({ sentAt, state }: Intent, nowMs: number): number {
  if (state === 'failed') return 0

  // The host that has sent it may have another clock.
  const remainingMs = sentAt + requestLifetimeMs + hostSlackSeconds * 1000 - nowMs
  return Math.min(requestLifetimeMs, Math.max(0, remainingMs))
}
