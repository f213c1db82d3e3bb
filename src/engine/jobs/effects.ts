import type { AuditEntry } from '../../core/audit.ts'
import { LostJob, Unavailable } from '../../core/errors.ts'
import type { ProxmoxWriterPort } from '../../core/ports.ts'
import type { ChangeEffect, TaskEffect } from '../../core/worker.ts'
import { withSendCheck } from '../../proxmox/http/send-check.ts'
import { takeover } from '../store/queues.ts'
import type { RunOptions } from './run-options.ts'
import type { Intent } from './runs.ts'
import { waitFor } from './wait-for.ts'

const checkEveryMs = 500
/**
 * How long Proxmox may still work on a request whose answer nobody waits for any more. Until then the request is not sent
 * again, since its task may only be about to begin.
 */
export const requestLivesMs = 30_000
/** How long a change without a task may take to show: Proxmox waits this long for its own locks. */
const showsWithinMs = 10_000
/** How far the clocks of two nodes may seem to differ because they are read one after the other. */
const clockSlackSeconds = 2
/** The same for the hosts of Quorum, which nothing keeps in step. */
const hostSlackSeconds = 30
/** With a smaller share of its lock's time left, the job may be another process's before Proxmox has the request. */
const leastOwnedShare = 0.3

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

/**
 * Everything that a job changes in Proxmox. Each effect is sent at most once: its intent is stored and written into the
 * audit trail first, and after a crash or a lost answer the cluster is searched for it. It is never sent again blindly.
 */
export class Effects {
  readonly #options: RunOptions & { signal: AbortSignal }

  constructor(options: RunOptions & { signal: AbortSignal }) {
    this.#options = options
  }

  /**
   * Causes one Proxmox task, or finds the one that an earlier run has caused (`adopted`).
   * @throws Unavailable `outcome-unknown` when the request was sent and no task can be found
   */
  async cause(field: string, look: TaskEffect): Promise<{ upid: string; adopted: boolean }> {
    const { runs } = this.#options.ports
    const { id, cluster } = this.#options.record
    const stored = this.#options.stored.read<string>(`upid:${field}`)
    if (stored) return { upid: stored, adopted: false }
    const before = this.#options.stored.read<Intent>(`intent:${field}`)
    const found = (await this.#findEarlierTask(look, before)) ?? (await this.findAfterLoss(() => this.#findTask(look)))
    if (found === undefined && before?.state === 'unanswered') throw this.#outcomeUnknown()
    const upid = found ?? (await this.#startTask(field, look))
    await runs.claimTask(cluster, upid, id)
    const audited = this.audit('upid', { upids: [upid], effect: effectOf(field, look) })
    await Promise.all([runs.write(id, this.#options.token, `upid:${field}`, upid), audited])
    return { upid, adopted: found !== undefined }
  }

  /**
   * Makes a change that has no task (`made`), unless the cluster is already as wanted (`there`).
   * @throws Unavailable `outcome-unknown` when the request was sent and its change does not show
   */
  async change(field: string, look: ChangeEffect): Promise<'made' | 'there'> {
    const { isOutcomeUnknown, explain, now } = this.#options.ports
    const { node } = this.#options.record
    if (await look.isDone()) return 'there'
    const before = this.#options.stored.read<Intent>(`intent:${field}`)
    if (before && (await this.#showsUp(look, leftOf(before, now())))) return 'there'
    if (await this.findAfterLoss(() => hasShown(look), look.showsWithinMs)) return 'there'
    if (before?.state === 'unanswered') throw this.#outcomeUnknown()
    const intent: Intent = { sentAt: now(), state: 'sent' }
    try {
      await this.#send(
        () => look.send(),
        { effect: { step: field, node, types: [look.call], id: look.id } },
        () => this.#storeIntent(field, intent),
      )
    } catch (error) {
      await this.#storeIntent(field, { ...intent, state: isOutcomeUnknown(error) ? 'unanswered' : 'failed' })
      if (!isOutcomeUnknown(error)) throw explain(error) ?? error
      if (!(await this.#showsUp(look))) throw this.#outcomeUnknown(error)
    }
    return 'made'
  }

  /** Asks Proxmox to stop a task of this job. Allowed also after the job was cancelled. */
  async stop(upid: string): Promise<void> {
    const { ports, record, token, proxmox } = this.#options
    const [, node = ''] = upid.split(':')
    const entry = { effect: { step: 'stop', node, types: [] }, upids: [upid] }
    await this.#send(
      () => proxmox().stopTask(upid),
      entry,
      () => ports.runs.requireOwner(record.id, token),
    )
  }

  /** Writes an entry about this job into the audit trail. */
  audit(kind: AuditEntry['kind'], more: Partial<AuditEntry> = {}): Promise<void> {
    const { id, cluster, requester, path } = this.#options.record
    return this.#options.ports.audit({ kind, who: requester, cluster, path, job: id, ...more })
  }

  /** Waits until a change that was sent shows. False if it does not in time. */
  async #showsUp(look: ChangeEffect, atLeastMs = 0): Promise<boolean> {
    const withinMs = Math.max(atLeastMs, look.showsWithinMs ?? showsWithinMs)
    const { ports, signal } = this.#options
    return (
      (await waitFor(() => hasShown(look), { everyMs: checkEveryMs, withinMs }, { signal, now: ports.now })) === true
    )
  }

  /** Redis may have lost an intent: looks for the result for as long as a request from before the loss may take to show. */
  async findAfterLoss<T>(find: () => Promise<T | undefined>, takesMs = 0): Promise<T | undefined> {
    const { ports, signal, stored } = this.#options
    if (stored.lossAt === undefined) return undefined
    const withinMs = Math.max(requestLivesMs, takesMs) - Math.max(0, ports.now() - stored.lossAt)
    return waitFor(find, { everyMs: checkEveryMs, withinMs }, { signal, now: ports.now })
  }

  #storeIntent = (field: string, intent: Intent): Promise<number> =>
    this.#options.ports.runs.write(this.#options.record.id, this.#options.token, `intent:${field}`, intent)

  async #findEarlierTask(look: TaskEffect, before: Intent | undefined): Promise<string | undefined> {
    if (before) return this.#awaitTask(look, before)
    const { hasBegun, record } = this.#options
    return hasBegun || record.run ? this.#findTask(look) : undefined
  }

  /** Looks for the task of an earlier request for as long as Proxmox may still be working on that request. */
  async #awaitTask(look: TaskEffect, intent: Intent): Promise<string | undefined> {
    const { ports, signal } = this.#options
    const times = { everyMs: checkEveryMs, withinMs: leftOf(intent, ports.now()) }
    return waitFor(() => this.#findTask(look), times, { signal, now: ports.now })
  }

  /**
   * The same for a request whose answer was lost just now. It goes on when the job is cancelled meanwhile, because a task that
   * is not found cannot be stopped, and while the cluster does not answer.
   */
  async #awaitLostTask(look: TaskEffect): Promise<string | undefined> {
    const { ports, signal } = this.#options
    const find = async () => {
      if (signal.reason instanceof LostJob) throw signal.reason
      return this.#findTask(look).catch(() => undefined)
    }
    const times = { everyMs: checkEveryMs, withinMs: requestLivesMs }
    return waitFor(find, times, { signal: new AbortController().signal, now: ports.now })
  }

  /**
   * Searches the cluster for a task that an earlier run of this job has caused. The search begins at the time of the
   * order, which is part of the signed order, so that it also works when Redis has lost the intent.
   */
  async #findTask(look: TaskEffect): Promise<string | undefined> {
    const { runs } = this.#options.ports
    const { id: job, cluster } = this.#options.record
    const { by = this.#options.proxmox() } = look
    const since = await this.#orderedAt(look.node, by)
    const lists = look.types.map((type) =>
      by.tasks(look.node, {
        source: 'all',
        since: Math.floor(since),
        typefilter: type,
        limit: 500,
        // Proxmox filters by VMID only; other ids, such as the name of a file, are compared below.
        ...(/^\d+$/.test(look.id ?? '') ? { vmid: Number(look.id) } : {}),
      }),
    )
    const tasks = (await Promise.all(lists)).flat()
    // Tasks of other steps, or of earlier rounds of this step.
    const known = tasks.length > 0 ? await runs.upids(job) : []
    const { user, tokenid } = by.identity
    for (const task of tasks) {
      const isOurToken = task.user === user && (tokenid === undefined || task.tokenid === tokenid)
      const isSameKind = look.types.includes(task.type) && (look.id === undefined || task.id === look.id)
      if (!isOurToken || !isSameKind || known.includes(task.upid)) continue
      const proof = { upid: task.upid, id: task.id, running: task.endtime === undefined }
      if (look.isOurs && !(await look.isOurs(proof))) continue
      if (await runs.claimTask(cluster, task.upid, job)) return task.upid
    }
    return undefined
  }

  /** When the job was ordered, in seconds on the clock of this node. */
  async #orderedAt(node: string, by: Pick<ProxmoxWriterPort, 'nodeTime'>): Promise<number> {
    const { node: datedBy, since, askedAt } = this.#options.record
    if (node === datedBy) return since
    const [there, here] = await Promise.all([
      this.#options
        .proxmox()
        .nodeTime(datedBy)
        .catch(() => undefined),
      by.nodeTime(node),
    ])
    if (there !== undefined) return since + here - there - clockSlackSeconds
    // The node that dated the order is offline.
    return here - (this.#options.ports.now() - askedAt) / 1000 - hostSlackSeconds
  }

  async #startTask(field: string, look: TaskEffect): Promise<string> {
    const { isOutcomeUnknown, explain, now } = this.#options.ports
    const intent: Intent = { sentAt: now(), state: 'sent' }
    try {
      return await this.#send(
        () => look.send(),
        { effect: effectOf(field, look) },
        () => this.#storeIntent(field, intent),
      )
    } catch (error) {
      await this.#storeIntent(field, { ...intent, state: isOutcomeUnknown(error) ? 'unanswered' : 'failed' })
      if (!isOutcomeUnknown(error)) throw explain(error) ?? error
      const found = await this.#awaitLostTask(look)
      if (found === undefined) throw this.#outcomeUnknown(error)
      return found
    }
  }

  /**
   * Sends a request. It is written into the audit trail first; without that, nothing is sent. With the connection ready it is
   * checked again that this process owns the job, since a process can be frozen at any moment.
   * @param store stores that the request is about to be sent; returns for how many milliseconds this process owns the job
   * @throws LostJob when another process owns the job by now
   * @throws Cancelled, AlreadyEnded
   */
  async #send<T>(request: () => Promise<T>, entry: Partial<AuditEntry>, store: () => Promise<number>): Promise<T> {
    const { endedInAudit, ports, record, signal } = this.#options
    const isStop = entry.effect?.step === 'stop'
    const checkSignal = () => {
      if (!isStop) signal.throwIfAborted()
    }
    checkSignal()
    if (!isStop && endedInAudit !== undefined) throw new AlreadyEnded(endedInAudit)
    await Promise.all([this.audit('effect', entry), ports.actedJobs?.add(record.id, 'acted')])
    let hasBegun = false
    try {
      const askedAt = performance.now()
      const ownedUntil = askedAt + (await store())
      const leastOwnedMs = leastOwnedShare * (ports.takeoverMs ?? takeover.lockDuration)
      if (ownedUntil - performance.now() < leastOwnedMs) throw new LostJob(`job ${record.id} may be lost any moment`)
      checkSignal()
      const checkOwner = () => {
        if (performance.now() >= ownedUntil) throw new LostJob(`job ${record.id} was lost before the request was sent`)
      }
      hasBegun = true
      return await withSendCheck(checkOwner, request)
    } catch (error) {
      if (!hasBegun || error instanceof LostJob) await this.audit('unsent', entry).catch(() => {})
      throw error
    }
  }

  #outcomeUnknown = (cause?: unknown) =>
    new Unavailable('outcome-unknown', { service: `Proxmox ${this.#options.record.cluster}`, cause })
}

const hasShown = async (look: ChangeEffect) => ((await look.isDone().catch(() => false)) ? true : undefined)

const effectOf = (step: string, { node, types, id }: TaskEffect) => ({ step, node, types, id })

/** How many milliseconds Proxmox may still work on a request. */
function leftOf({ sentAt, state }: Intent, now: number): number {
  if (state === 'failed') return 0
  // The host that has sent it may have another clock.
  const left = sentAt + requestLivesMs + hostSlackSeconds * 1000 - now
  return Math.min(requestLivesMs, Math.max(0, left))
}
