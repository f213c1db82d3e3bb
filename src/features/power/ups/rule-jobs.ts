/**
 * During a power outage, the UPS rule in `quorum.yaml` decides when to shut the cluster down and when to start it
 * again. This file turns each such decision (a `RuleOrder`) into a `cluster shutdown` or `cluster start` job, and reads
 * the state of those jobs.
 *
 * The jobs need no confirmation or approval, but get a chat message and an audit entry like any other job. A job's ID
 * is a hash of the cluster, the outage's start time and the decision's number. So if a worker dies halfway and another
 * queues the same decision, there is still only one job, one message and one audit entry.
 */
import type { AuditTrail, WriteAudit } from '../../../core/audit.ts'
import { orderCardKey } from '../../../core/cards/card-keys.ts'
import { CardStage, type Outbox } from '../../../core/cards/outbox.ts'
import { interpolate, type Locale } from '../../../core/language.ts'
import type { Target } from '../../../core/message.ts'
import { type Enqueue, noNode, type OrderedJob } from '../../../core/order.ts'
import { type Identity, upsRule } from '../../../core/roles.ts'
import { type JobStore, jobCard } from '../../../engine/jobs/job-store.ts'
import type { Locks } from '../../../engine/jobs/locks.ts'
import { describeBattery } from '../nut/texts.ts'
import { chooseOutageTexts } from './order-texts.ts'
import type { Outage, RuleOrder, UpsPoll } from './outage.ts'

interface Options {
  cluster: string
  /** Returns the channel in which the jobs' chat messages are posted, and its locale. */
  findPlace(): Locale & { target: Target }
  jobStore: Pick<JobStore, 'record' | 'status' | 'read'>
  locks: Pick<Locks, 'holderOf'>
  enqueue: Enqueue
  outbox: Outbox
  audit: WriteAudit
  trail: Pick<AuditTrail, 'since'>
  hash(value: unknown): string
}

/** How many of the newest audit entries we search for one that a crashed worker has already written. */
const auditSearchLimit = 200

/** Returns the ID of the job for this decision. Every worker computes the same ID. */
export const nameRuleJob = (
  { cluster, hash }: Pick<Options, 'cluster' | 'hash'>,
  { beganAtMs }: Outage,
  { number }: RuleOrder,
): string => `j-${hash(['ups', cluster, beganAtMs, number])}`

/** Queues and reads the jobs of one cluster's UPS rule. It never queries Proxmox, because the cluster may be off. */
export class RuleJobs {
  readonly #options: Options

  constructor(options: Options) {
    this.#options = options
  }

  idOf(outage: Outage, order: RuleOrder): string {
    return nameRuleJob(this.#options, outage, order)
  }

  /** Returns the job's state and who cancelled it, or `undefined` if the job hasn't been stored. */
  async read(id: string): Promise<UpsPoll['job']> {
    const { jobStore } = this.#options
    if (!(await jobStore.record(id))) return undefined

    const status = await jobStore.status(id)
    return { ...status, cancelledBy: await jobStore.read<Identity>(id, 'cancel') }
  }

  /**
   * Returns the kind of job that holds the cluster's power lock, or `undefined` if none is running. A job that is
   * scheduled or waiting for other jobs doesn't hold the lock, so it doesn't replace the rule's own job.
   */
  async findRunningJob(): Promise<UpsPoll['runningJob']> {
    const { cluster, locks, jobStore } = this.#options
    const holder = await locks.holderOf(`${cluster}:power`)
    const job = holder === undefined ? undefined : await jobStore.record(holder)
    if (!job || (await jobStore.status(job.id)).endedAt !== undefined) return undefined

    return job.worker === 'cluster-shutdown' ? 'shutdown' : 'start'
  }

  /** Queues the job for a decision. Calling this twice for the same decision creates only one job. */
  async queue(outage: Outage, order: RuleOrder): Promise<void> {
    const { jobStore, outbox, enqueue } = this.#options
    const job = this.#createJob(outage, order)

    if (!(await jobStore.record(job.id))) {
      await this.#auditOnce(job, outage, order)
      const message = { title: job.title, state: 'queued', fields: job.shows } as const
      await outbox.put(jobCard({ ...job, createdAt: order.atMs }, CardStage.queued, message))
    }

    // Enqueue even if the job is already stored, since a worker may have died between storing and queueing it.
    await enqueue(job)
  }

  /** Writes the job's `ordered` audit entry, unless an earlier attempt has already written it. */
  async #auditOnce(job: OrderedJob, outage: Outage, { kind }: RuleOrder): Promise<void> {
    const { audit, trail, hash } = this.#options
    const { id, requester: who, target, cluster, card, path, line, language, shows: fields } = job

    const { records } = await trail.since(job.askedAt, auditSearchLimit)
    if (records.some((record) => record.kind === 'ordered' && record.job === id)) return

    const title = interpolate(chooseOutageTexts(outage, language).jobs[kind].plan, { cluster })
    const plan = { title, hash: hash(job.payload), fields }
    await audit({ kind: 'ordered', who, target, cluster, card, path, line, plan, job: id })
  }

  #createJob(outage: Outage, order: RuleOrder): OrderedJob {
    const { cluster } = this.#options
    const place = this.#options.findPlace()
    const texts = chooseOutageTexts(outage, place.language).jobs
    const id = this.idOf(outage, order)
    const reason = interpolate(texts[order.kind].reason, { battery: describeBattery(outage.status, place.language) })

    return {
      ...place,
      id,
      cluster,
      card: orderCardKey(id.replace(/^j-/, '')),
      worker: `cluster-${order.kind}`,
      payload: { orderedBy: 'ups' },
      path: `cluster ${order.kind}`,
      line: `cluster ${order.kind}`,
      values: {},
      requester: upsRule.identity,
      requesterName: upsRule.name,
      approvedBy: [],
      title: interpolate(texts[order.kind].title, { cluster }),
      shows: [{ name: texts.reason, value: reason }],
      askedAt: order.atMs,
      // The cluster may be off, so the job is timestamped with Quorum's clock instead of a node's.
      node: noNode,
      since: Math.floor(order.atMs / 1000),
    }
  }
}
