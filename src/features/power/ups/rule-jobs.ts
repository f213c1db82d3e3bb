/**
 * Queues the `cluster shutdown` and `cluster start` jobs that the UPS rule has decided on, and reads their state.
 *
 * These jobs need no confirmation or approval, but get a card in the chat and an entry in the audit trail like any
 * other. The id of a job is a hash of the cluster, the start of the outage and the number of the decision (the
 * "order"). So if a worker dies halfway and another one queues the same order, there is still one job, one card and one
 * audit entry.
 */
import type { AuditTrail, WriteAudit } from '../../../core/audit.ts'
import { orderCardKey } from '../../../core/cards/card-keys.ts'
import { CardStage, type Outbox } from '../../../core/cards/outbox.ts'
import { interpolate, type Locale } from '../../../core/language.ts'
import type { Target } from '../../../core/message.ts'
import { type Enqueue, noNode, type OrderedJob } from '../../../core/order.ts'
import { type Identity, upsRule } from '../../../core/roles.ts'
import type { Locks } from '../../../engine/jobs/locks.ts'
import { jobCard, type Runs } from '../../../engine/jobs/runs.ts'
import { describeBattery } from '../nut/texts.ts'
import { chooseOutageTexts } from './order-texts.ts'
import type { Outage, RuleOrder, UpsPoll } from './outage.ts'

interface Options {
  cluster: string
  /** Where the cards of the jobs go. */
  findPlace(): Locale & { target: Target }
  runs: Pick<Runs, 'record' | 'view' | 'read'>
  locks: Pick<Locks, 'holderOf'>
  enqueue: Enqueue
  outbox: Outbox
  audit: WriteAudit
  trail: Pick<AuditTrail, 'since'>
  hash(value: unknown): string
}

/** The entry of an order that a killed worker has written is among this many of the newest. */
const searchedAuditEntries = 200

export const nameRuleJob = (
  { cluster, hash }: Pick<Options, 'cluster' | 'hash'>,
  { beganAtMs }: Outage,
  { number }: RuleOrder,
): string => `j-${hash(['ups', cluster, beganAtMs, number])}`

/** Queues and reads the jobs of one cluster's rule. It asks Proxmox nothing, because the cluster may be off. */
export class RuleJobs {
  readonly #options: Options

  constructor(options: Options) {
    this.#options = options
  }

  idOf(outage: Outage, order: RuleOrder): string {
    return nameRuleJob(this.#options, outage, order)
  }

  async read(id: string): Promise<UpsPoll['job']> {
    const { runs } = this.#options
    if (!(await runs.record(id))) return undefined

    const view = await runs.view(id)
    return { ...view, cancelledBy: await runs.read<Identity>(id, 'cancel') }
  }

  /** A job that is scheduled, or waits for other jobs, does not hold the lock, and so does not stand in for the rule's. */
  async findRunningJob(): Promise<UpsPoll['runningJob']> {
    const { cluster, locks, runs } = this.#options
    const holder = await locks.holderOf(`${cluster}:power`)
    const job = holder === undefined ? undefined : await runs.record(holder)
    if (!job || (await runs.view(job.id)).endedAt !== undefined) return undefined

    return job.worker === 'cluster-shutdown' ? 'shutdown' : 'start'
  }

  /** The same order twice is one job. */
  async queue(outage: Outage, order: RuleOrder): Promise<void> {
    const { runs, outbox, enqueue } = this.#options
    const job = this.#createJob(outage, order)

    if (!(await runs.record(job.id))) {
      await this.#auditOnce(job, outage, order)
      const message = { title: job.title, state: 'queued', fields: job.shows } as const
      await outbox.put(jobCard({ ...job, createdAt: order.atMs }, CardStage.queued, message))
    }

    // A worker may have been killed between storing the job and queueing it.
    await enqueue(job)
  }

  async #auditOnce(job: OrderedJob, outage: Outage, { kind }: RuleOrder): Promise<void> {
    const { audit, trail, hash } = this.#options
    const { id, requester: who, target, cluster, card, path, line, language, shows: fields } = job

    const { records } = await trail.since(job.askedAt, searchedAuditEntries)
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
      node: noNode,
      since: Math.floor(order.atMs / 1000),
    }
  }
}
