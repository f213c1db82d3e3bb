/**
 * Follows how fast a cluster answers, and stretches the limits of time-limits.ts for one that is slow.
 *
 * A late answer can mean that one node is dead, which must delay nothing, or that the whole cluster has just become
 * slow. So shortly before a limit ends, a few endpoints are asked for their version, as a control. If one answers at
 * once, or none accepts a connection, the limit stands. Otherwise it waits for the control, whose time is the new pace.
 *
 * A lone host has no other to compare with, so it gets its control earlier, and less benefit of the doubt.
 *
 * Each node also has a pace of its own, which stretches only the limits that wait for that node.
 */
import { bestEffort } from '../../core/observed.ts'
import { steadyNow } from '../../core/time.ts'
import { type Deadline, type Stretch, startDeadline } from './deadline.ts'
import { type SeriesWait, seriesLimitsMs, waitLimitsMs } from './time-limits.ts'

/** No node can have this name. */
export const wholeCluster = '*'

/** The limits already allow for this much in each answer. */
const quickAnswerMs = 250
const overdueAfterMs = 500
/** A control is sent `leadMs` before a limit ends, and holds the limit open until `doubtMs` at most. */
const controlTimes = {
  // A quick node answers within the lead, so the control delays no limit.
  severalEndpoints: { leadMs: 500, doubtMs: waitLimitsMs.usual },
  // No poll waits longer for a host that hangs. A slow one has answered its control before a second poll fails.
  oneEndpoint: { leadMs: 3500, doubtMs: waitLimitsMs.routine },
} as const
/** What has not answered a control gets no other for this long. */
const controlPauseMs = 30_000
const rememberedAnswers = 5
const forgetAfterMs = 120_000

/**
 * How many slow answers a limit allows for. An attempt may have to wait for a free connection. A call outlasts an attempt,
 * so that a second endpoint has its chance.
 */
const answersPer = { attempt: 3, call: 5 } as const

/** A request for the version, which costs a node next to nothing. */
export interface Control {
  /** A running machine has accepted the connection, and has not answered yet. */
  isAwaited(): boolean
  /** Rejects if no answer comes. */
  durationMs: Promise<number>
}

export interface OpenRequest {
  /** The node that has to answer, or `wholeCluster`. */
  subject: string
  /** False for a call that is known to be slow, a login, and one with a fixed limit. */
  isMeasured: boolean
  endpointCount: number
  sentAtMs: number
  waitedMs(): number
  sendControl(subject: string): Control
}

interface History {
  /** The newest is last. */
  durationsMs: number[]
  lastSentAtMs: number
  /** When a control went unanswered, if nothing has answered since. */
  silentAtMs?: number
}

/** All clients of a cluster in one process use the same instance. */
export class Pace {
  readonly #histories = new Map<string, History>()
  readonly #controls = new Map<string, Control>()
  readonly #openRequests = new Set<OpenRequest>()
  #endpointCount = 0

  /** How much longer than a quick cluster this one takes for an answer. */
  get lagMs(): number {
    return this.#lagOf(wholeCluster)
  }

  /** Some request has been open for longer than a quick answer takes. */
  get isAwaited(): boolean {
    return [...this.#openRequests].some((request) => request.waitedMs() >= quickAnswerMs)
  }

  /** Whether the node has answered a request that was sent after this `steadyNow`. A control counts. */
  hasAnsweredSince(node: string, sinceMs: number): boolean {
    const history = this.#recall(node)
    return history !== undefined && history.silentAtMs === undefined && history.lastSentAtMs > sinceMs
  }

  /** A limit over several reads. It runs to its end without keeping the process alive, so frequent work uses `within`. */
  signal(wait: SeriesWait): AbortSignal {
    const deadline = this.startSeries(wait)
    deadline.unref()
    return deadline.signal
  }

  /** Rejects with a `TimeoutError` if the reads take longer. */
  async within<T>(wait: SeriesWait, read: (signal: AbortSignal) => Promise<T>): Promise<T> {
    const deadline = this.startSeries(wait)
    try {
      return await deadline.race(read(deadline.signal))
    } finally {
      deadline.end()
    }
  }

  /** Gives undefined if the reads fail or take longer. */
  tryWithin<T>(wait: SeriesWait, read: (signal: AbortSignal) => Promise<T>): Promise<T | undefined> {
    return bestEffort(this.within(wait, read), 'the caller treats it like a timeout')
  }

  /** A longer limit covers more reads in a row, so it allows for one more slow answer for each of its seconds. */
  startSeries(wait: SeriesWait, signal?: AbortSignal): Deadline {
    const limitMs = seriesLimitsMs[wait]
    const listSubjects = (): string[] => [...new Set([...this.#openRequests].map(({ subject }) => subject))]
    return startDeadline(limitMs, signal, this.#stretchBy(answersPer.call + limitMs / 1000, listSubjects))
  }

  stretch(scope: keyof typeof answersPer, subject: string): Stretch {
    return this.#stretchBy(answersPer[scope], () => [subject])
  }

  /** Sends controls for the request if it is overdue when a limit is about to end. */
  follow<T>(request: OpenRequest, answer: Promise<T>): Promise<T> {
    this.#endpointCount = request.endpointCount
    this.#openRequests.add(request)
    return answer.finally(() => this.#openRequests.delete(request))
  }

  recordAnswer(subject: string, sentAtMs: number, durationMs: number): void {
    const wasSlow = this.lagMs > 0
    const { durationsMs = [], lastSentAtMs = sentAtMs } = this.#recall(subject) ?? {}
    const history: History = {
      durationsMs: [...durationsMs, Math.min(durationMs, waitLimitsMs.usual)].slice(-rememberedAnswers),
      lastSentAtMs: Math.max(sentAtMs, lastSentAtMs),
    }
    this.#histories.set(subject, history)

    // The nodes were slow because the cluster was.
    if (wasSlow && this.lagMs === 0) {
      this.#histories.clear()
      this.#histories.set(subject, history)
    }
  }

  #stretchBy(answerCount: number, listSubjects: () => string[]): Stretch {
    return {
      extraMs: () => answerCount * Math.max(this.lagMs, ...listSubjects().map((subject) => this.#lagOf(subject))),
      mayEnd: ({ waitedMs, remainingMs }) => {
        const { leadMs, doubtMs } = controlTimes[this.#endpointCount === 1 ? 'oneEndpoint' : 'severalEndpoints']
        if (remainingMs <= leadMs) this.#checkOverdueRequests()
        return waitedMs >= doubtMs || !this.#isInDoubt()
      },
    }
  }

  /** One slow answer counts at once, whereas it takes a majority of quick ones to end a slow spell. */
  #lagOf(subject: string): number {
    const hasSlowAnswer = this.#histories.get(subject)?.durationsMs.some((ms) => ms > quickAnswerMs)
    if (!hasSlowAnswer) return 0

    const durationsMs = this.#recall(subject)?.durationsMs ?? []
    const medianMs = [...durationsMs].sort((a, b) => b - a)[Math.floor(durationsMs.length / 2)] ?? 0
    return Math.max(quickAnswerMs, medianMs, durationsMs.at(-1) ?? 0) - quickAnswerMs
  }

  #recall(subject: string): History | undefined {
    const history = this.#histories.get(subject)
    if (history && steadyNow() - history.lastSentAtMs > forgetAfterMs) this.#histories.delete(subject)
    return this.#histories.get(subject)
  }

  /** A cluster that hangs gets the benefit of the doubt only once. */
  #isInDoubt(): boolean {
    const isSilent = this.#recall(wholeCluster)?.silentAtMs !== undefined
    return !isSilent && (this.#controls.get(wholeCluster)?.isAwaited() ?? false)
  }

  #checkOverdueRequests(): void {
    for (const request of this.#openRequests) {
      const lagMs = Math.max(this.lagMs, this.#lagOf(request.subject))
      if (!request.isMeasured || request.waitedMs() < overdueAfterMs + 2 * lagMs) continue

      for (const subject of [wholeCluster, request.subject]) {
        if (this.#needsControl(subject, request)) void this.#runControl(subject, request)
      }
    }
  }

  /** The answer to a later request says as much as a control. */
  #needsControl(subject: string, { sentAtMs }: OpenRequest): boolean {
    if (this.#controls.has(subject)) return false

    const history = this.#recall(subject)
    if (history?.silentAtMs !== undefined) return steadyNow() - history.silentAtMs > controlPauseMs
    return !history || history.lastSentAtMs <= sentAtMs
  }

  async #runControl(subject: string, request: OpenRequest): Promise<void> {
    const sentAtMs = steadyNow()
    const control = request.sendControl(subject)
    this.#controls.set(subject, control)
    try {
      this.recordAnswer(subject, sentAtMs, await control.durationMs)
    } catch {
      if ((this.#recall(subject)?.lastSentAtMs ?? 0) > sentAtMs) return
      this.#histories.set(subject, { durationsMs: [], lastSentAtMs: sentAtMs, silentAtMs: steadyNow() })
    } finally {
      this.#controls.delete(subject)
    }
  }
}

/** Other reads of a node can wait for a storage or a guest, while the node itself is quick. */
const plainRead = /^\/(?!nodes\/)|^\/nodes\/[^/]+\/(?:version|time|status|network|config)$/

/** Whether the time of a successful read says how fast its subject answers. */
export const showsPace = (path: string, durationMs: number): boolean =>
  durationMs <= quickAnswerMs || plainRead.test(path)
