/**
 * Keeps an external pager (PagerDuty's Events API) in agreement with Quorum's incidents, in both directions.
 *
 * Quorum stores what the pager knows of each incident, and derives the next action from the difference: trigger,
 * acknowledge or resolve. One queued job for each incident sends these in order and retries until the pager answers.
 *
 * The state is stored after sending, so a crash repeats the action with the same dedup key, by which the pager
 * recognises its alert. A trigger is also stored before sending, with a lower alert count: it is then still due after a
 * crash, and a later resolve is sent even if the pager's answer was never seen.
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
import { titleForPager } from '../cards/incident-title.ts'
import { escalationSeverity } from '../faults/urgency.ts'
import type { Incident, Incidents } from '../incidents.ts'
import { findMaintenance } from '../maintenance.ts'
import { type PagerEvent, PagerRefused, PagerUnavailable, type PagerUserAction } from './pagerduty.ts'
import { escalationStart, listSteps, type OncallContext } from './paging.ts'

type PagerAction = 'trigger' | 'acknowledge' | 'resolve'

export interface PagerState {
  /** `Incident.alerts` when it was triggered last. */
  alerts: number
  state: 'triggered' | 'acknowledged' | 'resolved'
  /** How many alerts of its own the pager has for the incident. @default 1 */
  keys?: number
}

interface PagerUpdate {
  action: PagerAction
  /** Numbers of the pager's alerts to which the action applies: 1, 2, 3… */
  keys: number[]
  /** What the pager knows after the action. */
  leaves: PagerState
}

/**
 * The next action to send to the pager, if it does not agree with the incident. A pager does not ring for
 * additions to an acknowledged alert, so a new problem after an acknowledgement triggers another alert. All of them are
 * resolved together.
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
    const all = Array.from({ length: newestKey }, (_, i) => i + 1)
    return { action: 'resolve', keys: all, leaves: { ...pagerState, state: 'resolved' } }
  }
  if (state === 'acknowledged') {
    if (pagerState?.state !== 'triggered') return undefined
    return { action: 'acknowledge', keys: [newestKey], leaves: { ...pagerState, state: 'acknowledged' } }
  }

  // The pager escalates by itself until it is told to stop. The lower count makes a trigger due again after the window.
  if (pagerState?.state === 'triggered' && findMaintenance(incident, context.windows, context.now)) {
    const leaves: PagerState = { ...pagerState, alerts: alerts - 1, state: 'acknowledged' }
    return { action: 'acknowledge', keys: [newestKey], leaves }
  }

  const isTriggered = pagerState !== undefined && pagerState.alerts >= alerts && pagerState.state !== 'resolved'
  if (isTriggered) return undefined

  const start = escalationStart(incident, context)
  const step = listSteps(incident, context.plan).find(({ notify }) => notify.includes('pager'))
  if (start === undefined || !step || start + step.afterMs > context.now) return undefined

  const key = pagerState?.state === 'acknowledged' ? newestKey + 1 : newestKey
  const nextState: PagerState = { alerts, state: 'triggered' }
  if (key > 1) nextState.keys = key
  return { action: 'trigger', keys: [key], leaves: nextState }
}

interface Options extends Keyspace {
  incidents: Incidents
  context(): Promise<OncallContext>
  /** See `pagerClient`. */
  send(event: PagerEvent): Promise<void>
  /** Language and time zone of the alerts. */
  renderContext: RenderContext
  /** Divides all waiting times, for tests. */
  speed?: number
}

/** The dedup key of an incident at the pager. New problems after an acknowledgement get the numbers 2, 3… */
const makeDedupKey = (id: string, number: number) => `quorum-${id}${number > 1 ? `#${number}` : ''}`
const dedupKeyPattern = /^quorum-(i-[a-z0-9]+)(?:#(\d+))?$/

const redisKey = (prefix: string, id: string) => `${prefix}:oncall:pager:${id}`

const loadPagerState = async ({ redis, prefix, recordCrypto }: Keyspace, id: string): Promise<PagerState | undefined> =>
  recordCrypto.unwrap<PagerState>('pager', id, await redis.get(redisKey(prefix, id)))

const retentionSeconds = 180 * 24 * 3600

/** Owns the queue of pager jobs and this process's worker for it. */
export class PagerSync {
  readonly #options: Options
  readonly #queue: Queue
  readonly #worker: Worker<{ incident: string }>

  constructor(options: Options) {
    this.#options = options
    const { speed = 1 } = options
    this.#queue = openQueue('pager', options, {
      removeOnComplete: true,
      removeOnFail: true,
      attempts: 100_000,
      backoff: { type: 'pager' },
    })

    const work = async (job: Job<{ incident: string }>, token?: string) => {
      try {
        await this.#sendAll(job.data.incident)
      } catch (error) {
        const retryAfterMs = error instanceof PagerUnavailable ? error.retryAfterMs : undefined
        if (retryAfterMs === undefined) throw error
        await postpone(job, token, retryAfterMs / speed)
      }
    }
    const settings = { backoffStrategy: (attempts: number) => backoffMs(attempts) / speed }
    this.#worker = startQueueWorker('pager', options, work, { concurrency: 10, settings })
  }

  /** Queues a job if the pager does not agree with the incident. Returns whether it agrees. */
  async update(incident: Incident, context: OncallContext): Promise<boolean> {
    const { id } = incident
    const isInAgreement = pagerDue(incident, await loadPagerState(this.#options, id), context) === undefined
    if (!isInAgreement) await this.#queue.add('pager', { incident: id }, { deduplication: { id } })
    return isInAgreement
  }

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

      // If this process is killed after the pager has accepted it, the alert must still be resolved some day.
      if (action === 'trigger') await store({ ...nextState, alerts: nextState.alerts - 1 })
      try {
        for (const key of keys) await send(this.#buildEvent(action, incident, key))
      } catch (error) {
        await record('failed', `${action}: ${(error as Error).message}`)
        if (!(error instanceof PagerRefused)) throw error
        // Sending it again would change nothing, so it counts as sent.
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
      summary: `${cluster}: ${timestampsAsText(titleForPager(incident, this.#options.renderContext))}`,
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

/** The pager's clock may differ by this much. */
const clockToleranceMs = 5000

/**
 * Applies what a person did in the pager to the incident. Ignores actions on an alert that is not the newest one, and those
 * from before the incident's last alert.
 */
export const applyPagerAction =
  (storage: Keyspace, incidents: Incidents) =>
  async ({ kind, key, by, at }: PagerUserAction): Promise<void> => {
    const [, id = '', number = '1'] = dedupKeyPattern.exec(key) ?? []
    const incident = await incidents.get(id)
    if (!incident || incident.state === 'resolved' || at < Date.parse(incident.alertedAt) - clockToleranceMs) return

    const newestKey = (await loadPagerState(storage, id))?.keys ?? 1
    if (Number(number) !== newestKey || (kind === 'ack' && incident.state === 'acknowledged')) return
    await incidents.act(id, { kind, by }, {})
  }
