/**
 * Keeps an external pager (PagerDuty) and Quorum's incidents in sync. For example, acknowledging an incident in the
 * chat acknowledges its PagerDuty alert, and vice versa.
 *
 * For each incident we store what the pager already knows, and derive the next action from the difference: trigger,
 * acknowledge or resolve. One queued job per incident sends these actions in order, and retries until the pager
 * responds.
 *
 * The new state is stored after sending, so a crash repeats the action. That is harmless, because the pager recognizes
 * its alert by the dedup key. A trigger is also stored before sending (see `#sendAll`).
 */
import { backoffMs } from '../../../core/backoff.ts'
import { timestampsAsText } from '../../../core/time.ts'
import {
  type Job,
  openQueue,
  postpone,
  type Queue,
  startQueueWorker,
  type Worker,
} from '../../../engine/store/queues.ts'
import type { Keyspace } from '../../../engine/store/record-crypto.ts'
import type { RenderContext } from '../cards/incident-lines.ts'
import { incidentTitle } from '../cards/incident-title.ts'
import { escalationSeverity } from '../faults/urgency.ts'
import type { Incident, Incidents } from '../incidents.ts'
import { findMaintenance } from '../maintenance.ts'
import { type PagerEvent, PagerRefused, PagerUnavailable, type PagerUserAction } from './pagerduty.ts'
import { escalationStart, listSteps, type OncallContext } from './paging.ts'

type PagerAction = 'trigger' | 'acknowledge' | 'resolve'

/** What the pager knows about an incident. */
export interface PagerState {
  /**
   * The value of `Incident.alerts` (how many times the incident has called for attention) at the last trigger. We set
   * it one lower to make the trigger due again.
   */
  alerts: number
  state: 'triggered' | 'acknowledged' | 'resolved'
  /** How many separate alerts the pager has for this incident, each with its own dedup key. @default 1 */
  keys?: number
}

interface PagerUpdate {
  action: PagerAction
  /** The pager alerts that the action applies to, numbered from 1. */
  keys: number[]
  /** The state to store once the action has been sent. */
  leaves: PagerState
}

/**
 * Returns the next action to send to the pager, or `undefined` if nothing is due.
 *
 * A pager doesn't ring for additions to an acknowledged alert, so a new problem after an acknowledgement triggers a
 * separate alert. All of an incident's alerts are resolved together.
 */
export function pagerDue(
  incident: Incident,
  pagerState: PagerState | undefined,
  context: OncallContext,
): PagerUpdate | undefined {
  const { alerts, state } = incident
  const newestKey = pagerState?.keys ?? 1

  if (state === 'resolved') {
    if (!pagerState || pagerState.state === 'resolved') return undefined
    const allKeys = Array.from({ length: newestKey }, (_, i) => i + 1)
    return { action: 'resolve', keys: allKeys, leaves: { ...pagerState, state: 'resolved' } }
  }
  if (state === 'acknowledged') {
    if (pagerState?.state !== 'triggered') return undefined
    return { action: 'acknowledge', keys: [newestKey], leaves: { ...pagerState, state: 'acknowledged' } }
  }

  // The pager keeps escalating until it is told to stop, so acknowledge the alert during a maintenance window. Lowering
  // `alerts` makes a trigger due again after the window.
  if (pagerState?.state === 'triggered' && findMaintenance(incident, context.windows, context.now)) {
    const leaves: PagerState = { ...pagerState, alerts: alerts - 1, state: 'acknowledged' }
    return { action: 'acknowledge', keys: [newestKey], leaves }
  }

  const isTriggered = pagerState !== undefined && pagerState.alerts >= alerts && pagerState.state !== 'resolved'
  if (isTriggered) return undefined

  // Only trigger once the escalation policy has reached a step that includes the pager.
  const start = escalationStart(incident, context)
  const step = listSteps(incident, context.plan).find(({ notify }) => notify.includes('pager'))
  if (start === undefined || !step || start + step.afterMs > context.now) return undefined

  // Start a new pager alert if the last one was acknowledged. Otherwise trigger the same one again.
  const key = pagerState?.state === 'acknowledged' ? newestKey + 1 : newestKey
  const nextState: PagerState = { alerts, state: 'triggered' }
  if (key > 1) nextState.keys = key
  return { action: 'trigger', keys: [key], leaves: nextState }
}

interface Options extends Keyspace {
  incidents: Incidents
  context(): Promise<OncallContext>
  /** Sends an event to the pager. Created by `pagerClient`. */
  send(event: PagerEvent): Promise<void>
  /** The language and time zone of the alerts. */
  renderContext: RenderContext
  /** A factor by which all retry delays are divided, to speed up tests. */
  speed?: number
}

/** Builds the ID of a pager alert: `quorum-i-4f2a9c01` for an incident's first, then `quorum-i-4f2a9c01#2`. */
const makeDedupKey = (id: string, number: number) => `quorum-${id}${number > 1 ? `#${number}` : ''}`
/** Matches a key from `makeDedupKey`, capturing the incident ID and the optional alert number. */
const dedupKeyPattern = /^quorum-(i-[a-z0-9]+)(?:#(\d+))?$/

const redisKey = (prefix: string, id: string) => `${prefix}:oncall:pager:${id}`

const loadPagerState = async ({ redis, prefix, recordCrypto }: Keyspace, id: string): Promise<PagerState | undefined> =>
  recordCrypto.unwrap<PagerState>('pager', id, await redis.get(redisKey(prefix, id)))

const retentionSeconds = 180 * 24 * 3600

/** A job sends what is due for an incident, or one signed `PagerEvent` that a migration has queued. */
type PagerJob = { incident: string } | { event: string }

/** Sends incident changes to the pager. Owns the BullMQ queue and this process's worker for it. */
export class PagerSync {
  readonly #options: Options
  readonly #queue: Queue
  readonly #worker: Worker<PagerJob>

  constructor(options: Options) {
    this.#options = options
    const { speed = 1 } = options
    this.#queue = openQueue('pager', options, {
      removeOnComplete: true,
      removeOnFail: true,
      attempts: 100_000,
      backoff: { type: 'pager' },
    })

    const processJob = async (job: Job<PagerJob>, token?: string) => {
      try {
        if ('event' in job.data) await this.#sendSigned(job.data.event)
        else await this.#sendAll(job.data.incident)
      } catch (error) {
        const retryAfterMs = error instanceof PagerUnavailable ? error.retryAfterMs : undefined
        if (retryAfterMs === undefined) throw error
        await postpone(job, token, retryAfterMs / speed)
      }
    }
    const settings = { backoffStrategy: (attempts: number) => backoffMs(attempts) / speed }
    this.#worker = startQueueWorker('pager', options, processJob, { concurrency: 10, settings })
  }

  /** Returns whether the pager is up to date with the incident. If it isn't, queues a job to update it. */
  async update(incident: Incident, context: OncallContext): Promise<boolean> {
    const { id } = incident
    const isUpToDate = pagerDue(incident, await loadPagerState(this.#options, id), context) === undefined
    if (!isUpToDate) await this.#queue.add('pager', { incident: id }, { deduplication: { id } })
    return isUpToDate
  }

  async #sendSigned(sealed: string): Promise<void> {
    const { send, recordCrypto } = this.#options
    const event = recordCrypto.unwrap<PagerEvent>('pager event', '', sealed)
    if (!event) return

    try {
      await send(event)
    } catch (error) {
      // The pager would reject a retry too, so treat the event as sent.
      if (!(error instanceof PagerRefused)) throw error
    }
  }

  /** Sends actions for an incident until none is due, and records each result in the incident's timeline. */
  async #sendAll(id: string): Promise<void> {
    const { incidents, context, send, redis, prefix, recordCrypto } = this.#options
    for (;;) {
      const incident = await incidents.get(id)
      const update = incident && pagerDue(incident, await loadPagerState(this.#options, id), await context())
      if (!update) return

      const { action, keys, leaves: nextState } = update
      const record = (result: 'delivered' | 'failed', detail: string) => {
        const once = `pager.${nextState.alerts}.${action}.${result}`
        return incidents.recordNotification(id, { how: 'pager', to: 'pager', result, detail, once })
      }
      const store = (state: PagerState) =>
        redis.set(redisKey(prefix, id), recordCrypto.wrap('pager', id, state), 'EX', retentionSeconds)

      // Store a trigger before sending it, so that the alert still gets resolved later if we crash without seeing the
      // response. The lower `alerts` keeps the trigger due in the meantime.
      if (action === 'trigger') await store({ ...nextState, alerts: nextState.alerts - 1 })
      try {
        for (const key of keys) await send(this.#buildEvent(action, incident, key))
      } catch (error) {
        await record('failed', `${action}: ${(error as Error).message}`)
        if (!(error instanceof PagerRefused)) throw error
        // The pager would reject a retry too, so treat the action as sent.
        await store(nextState)
        continue
      }

      await store(nextState)
      await record('delivered', action)
    }
  }

  #buildEvent(action: PagerAction, incident: Incident, key: number): PagerEvent {
    const { id, cluster, openedAt, kind, node, problems } = incident
    return {
      action,
      dedupKey: makeDedupKey(id, key),
      summary: `${cluster}: ${timestampsAsText(incidentTitle(incident, this.#options.renderContext))}`,
      source: cluster,
      severity: escalationSeverity(incident),
      timestamp: openedAt,
      component: node ?? problems[0]?.node,
      class: kind,
    }
  }

  async close(): Promise<void> {
    await this.#worker.close(true)
    await this.#queue.close()
  }
}

/** How far the pager's clock may differ from ours. */
const clockToleranceMs = 5000

/**
 * Creates the handler that acknowledges or resolves an incident when a user does so in the pager. It ignores actions on
 * any but the newest pager alert, and actions from before the incident last called for attention.
 */
export const applyPagerAction =
  (storage: Keyspace, incidents: Incidents) =>
  async ({ kind, key, by, at }: PagerUserAction): Promise<void> => {
    // A key such as `quorum-i-4f2a9c01#2` has the incident's ID and the number of the pager alert.
    const [, id = '', number = '1'] = dedupKeyPattern.exec(key) ?? []
    const incident = await incidents.get(id)
    if (!incident || incident.state === 'resolved' || at < Date.parse(incident.alertedAt) - clockToleranceMs) return

    const newestKey = (await loadPagerState(storage, id))?.keys ?? 1
    if (Number(number) !== newestKey || (kind === 'ack' && incident.state === 'acknowledged')) return
    await incidents.act(id, { kind, by }, {})
  }
