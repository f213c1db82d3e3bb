/**
 * Measures how fast a cluster responds (its "pace"), and extends the timeouts in `time-limits.ts` if it is slow.
 *
 * When a response is late, either one node is dead and we should give up on time, or the whole cluster has just become
 * slow and we should wait longer. To find out which, we send a "control" shortly before a timeout expires: a cheap
 * version request to a few endpoints.
 * - If one responds promptly, or none accepts the connection, the timeout expires as usual.
 * - Otherwise the timeout is held open until the control responds, and its response time becomes the new pace.
 *
 * With only one endpoint there is nothing to compare with, so the control is sent earlier and holds the timeout open
 * for less time.
 *
 * We also track each node's own pace, which only extends the timeouts of requests that depend on that node. A "subject"
 * is what is being measured: a node's name or `wholeCluster`.
 */
import { bestEffort } from '../../core/observed.ts'
import { steadyNow } from '../../core/time.ts'
import { type Deadline, type Stretch, startDeadline } from './deadline.ts'
import { type SeriesWait, seriesLimitsMs, waitLimitsMs } from './time-limits.ts'

/** The subject that stands for the whole cluster. It can't collide with a node name. */
export const wholeCluster = '*'

/** The longest response time that counts as fast. The base timeouts already allow this much per response. */
const quickAnswerMs = 250
/** How long a request to a fast cluster may be open before it can trigger a control. */
const overdueAfterMs = 500
/**
 * A control is sent `leadMs` before a timeout expires. While it is pending, the timeout is held open, but only until we
 * have waited `doubtMs` in total.
 */
const controlTimes = {
  // A fast node responds within the lead time, so the control doesn't delay the timeout.
  severalEndpoints: { leadMs: 500, doubtMs: waitLimitsMs.usual },
  // `doubtMs` equals a poll's timeout, so a hung host doesn't delay polls. A host that is merely slow responds to the
  // control before a second poll fails.
  oneEndpoint: { leadMs: 3500, doubtMs: waitLimitsMs.routine },
} as const
/** How long to wait before sending another control to a subject that didn't respond to the last one. */
const controlPauseMs = 30_000
const rememberedAnswers = 5
const forgetAfterMs = 120_000

/**
 * How many slow responses a timeout is extended for. One attempt may have to wait for a free connection. A whole call
 * gets more than an attempt, so that there is time to try a second endpoint.
 *
 * For example, if responses take 1250 ms, the lag is 1000 ms, so an attempt gets 3 s more and a call 5 s more.
 */
const answersPer = { attempt: 3, call: 5 } as const

/** A control that is in flight. It requests the version, which costs a node almost nothing. */
export interface Control {
  /** Returns whether a machine has accepted the connection, and so is running, but hasn't responded yet. */
  isAwaited(): boolean
  /** Resolves to the response time, or rejects if there is no response. */
  durationMs: Promise<number>
}

export interface OpenRequest {
  /** The node that has to respond, or `wholeCluster`. */
  subject: string
  /** Whether its duration reflects the pace. `false` for known slow calls, logins and calls with a fixed timeout. */
  isMeasured: boolean
  endpointCount: number
  sentAtMs: number
  waitedMs(): number
  sendControl(subject: string): Control
}

interface History {
  /** The most recent response times, oldest first. */
  durationsMs: number[]
  /** When we sent the newest request that got a response, or else the control that failed. */
  lastSentAtMs: number
  /** When a control failed, if the subject hasn't responded to anything since. */
  silentAtMs?: number
}

/** Tracks a cluster's response times and creates deadlines from them. Shared by a process's clients of the cluster. */
export class Pace {
  readonly #histories = new Map<string, History>()
  readonly #controls = new Map<string, Control>()
  readonly #openRequests = new Set<OpenRequest>()
  #endpointCount = 0

  /** How much longer the cluster currently takes to respond than a fast one would, or 0 if it is fast. */
  get lagMs(): number {
    return this.#lagOf(wholeCluster)
  }

  /** Whether any request has been open for longer than a fast response takes. */
  get isAwaited(): boolean {
    return [...this.#openRequests].some((request) => request.waitedMs() >= quickAnswerMs)
  }

  /** Returns whether the node has responded to a request or control sent after `sinceMs` (a `steadyNow` time). */
  hasAnsweredSince(node: string, sinceMs: number): boolean {
    const history = this.#getHistory(node)
    return history !== undefined && history.silentAtMs === undefined && history.lastSentAtMs > sinceMs
  }

  /**
   * Returns a timeout signal for several reads. Its timer doesn't keep the process alive but can't be cancelled, so use
   * `within` for frequent work.
   */
  signal(wait: SeriesWait): AbortSignal {
    const deadline = this.startSeries(wait)
    deadline.unref()
    return deadline.signal
  }

  /** Runs several reads under one timeout, and rejects with a `TimeoutError` if they take too long. */
  async within<T>(wait: SeriesWait, read: (signal: AbortSignal) => Promise<T>): Promise<T> {
    const deadline = this.startSeries(wait)
    try {
      return await deadline.race(read(deadline.signal))
    } finally {
      deadline.end()
    }
  }

  /** Like `within`, but returns `undefined` if the reads fail or time out. */
  tryWithin<T>(wait: SeriesWait, read: (signal: AbortSignal) => Promise<T>): Promise<T | undefined> {
    return bestEffort(this.within(wait, read), 'the caller treats it like a timeout')
  }

  /**
   * Starts a deadline for a series of reads. A longer timeout covers more reads, so it is extended for one additional
   * slow response per second of its length.
   */
  startSeries(wait: SeriesWait, signal?: AbortSignal): Deadline {
    const limitMs = seriesLimitsMs[wait]
    const listSubjects = (): string[] => [...new Set([...this.#openRequests].map(({ subject }) => subject))]
    return startDeadline(limitMs, signal, this.#stretchBy(answersPer.call + limitMs / 1000, listSubjects))
  }

  /** Returns the extension rule for the deadline of one attempt or one whole call. */
  stretch(scope: keyof typeof answersPer, subject: string): Stretch {
    return this.#stretchBy(answersPer[scope], () => [subject])
  }

  /** Tracks a request until it settles, so that it can trigger a control if it is overdue when a timeout nears. */
  follow<T>(request: OpenRequest, answer: Promise<T>): Promise<T> {
    this.#endpointCount = request.endpointCount
    this.#openRequests.add(request)
    return answer.finally(() => this.#openRequests.delete(request))
  }

  recordAnswer(subject: string, sentAtMs: number, durationMs: number): void {
    const wasSlow = this.lagMs > 0
    const { durationsMs = [], lastSentAtMs = sentAtMs } = this.#getHistory(subject) ?? {}
    const history: History = {
      durationsMs: [...durationsMs, Math.min(durationMs, waitLimitsMs.usual)].slice(-rememberedAnswers),
      lastSentAtMs: Math.max(sentAtMs, lastSentAtMs),
    }
    this.#histories.set(subject, history)

    // The cluster has recovered. Forget the other histories, since the nodes were only slow because it was.
    if (wasSlow && this.lagMs === 0) {
      this.#histories.clear()
      this.#histories.set(subject, history)
    }
  }

  /**
   * Returns a rule that extends a deadline by `answerCount` times the worst lag of the cluster and the subjects. As the
   * deadline nears, the rule also sends the controls and decides whether to wait for them.
   */
  #stretchBy(answerCount: number, listSubjects: () => string[]): Stretch {
    return {
      extraMs: () => answerCount * Math.max(this.lagMs, ...listSubjects().map((subject) => this.#lagOf(subject))),
      mayEnd: ({ waitedMs, remainingMs }) => {
        const { leadMs, doubtMs } = controlTimes[this.#endpointCount === 1 ? 'oneEndpoint' : 'severalEndpoints']
        if (remainingMs <= leadMs) this.#checkOverdueRequests()
        return waitedMs >= doubtMs || !this.#shouldWaitForControl()
      },
    }
  }

  /**
   * Returns a subject's lag, using the median or the latest response time, whichever is higher. One slow response
   * therefore takes effect immediately, but it takes a majority of fast ones to get back to 0.
   */
  #lagOf(subject: string): number {
    const hasSlowAnswer = this.#histories.get(subject)?.durationsMs.some((ms) => ms > quickAnswerMs)
    if (!hasSlowAnswer) return 0

    const durationsMs = this.#getHistory(subject)?.durationsMs ?? []
    const medianMs = [...durationsMs].sort((a, b) => b - a)[Math.floor(durationsMs.length / 2)] ?? 0
    return Math.max(quickAnswerMs, medianMs, durationsMs.at(-1) ?? 0) - quickAnswerMs
  }

  /** Returns a subject's history, unless it has expired. */
  #getHistory(subject: string): History | undefined {
    const history = this.#histories.get(subject)
    if (history && steadyNow() - history.lastSentAtMs > forgetAfterMs) this.#histories.delete(subject)
    return this.#histories.get(subject)
  }

  /**
   * Returns whether to hold timeouts open for a pending cluster-wide control. We don't if the previous control went
   * unanswered, so that a hung cluster only delays us once.
   */
  #shouldWaitForControl(): boolean {
    const isSilent = this.#getHistory(wholeCluster)?.silentAtMs !== undefined
    return !isSilent && (this.#controls.get(wholeCluster)?.isAwaited() ?? false)
  }

  /**
   * Sends controls, to the cluster and to the request's node, for each request that is slower than the lag explains.
   */
  #checkOverdueRequests(): void {
    for (const request of this.#openRequests) {
      const lagMs = Math.max(this.lagMs, this.#lagOf(request.subject))
      if (!request.isMeasured || request.waitedMs() < overdueAfterMs + 2 * lagMs) continue

      for (const subject of [wholeCluster, request.subject]) {
        if (this.#needsControl(subject, request)) void this.#runControl(subject, request)
      }
    }
  }

  /** Returns whether to send a control. None is needed if a request sent after this one has already had a response. */
  #needsControl(subject: string, { sentAtMs }: OpenRequest): boolean {
    if (this.#controls.has(subject)) return false

    const history = this.#getHistory(subject)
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
      // Mark the subject as unresponsive, unless it has responded to a later request in the meantime.
      if ((this.#getHistory(subject)?.lastSentAtMs ?? 0) > sentAtMs) return
      this.#histories.set(subject, { durationsMs: [], lastSentAtMs: sentAtMs, silentAtMs: steadyNow() })
    } finally {
      this.#controls.delete(subject)
    }
  }
}

/**
 * Matches reads that only depend on the server's own speed, such as `/cluster/status` or `/nodes/pve1/time`. A node's
 * other reads can be waiting on a storage or a guest while the node itself is fast.
 */
const plainRead = /^\/(?!nodes\/)|^\/nodes\/[^/]+\/(?:version|time|status|network|config)$/

/** Returns whether the duration of a successful read is a valid measure of its subject's pace. */
export const showsPace = (path: string, durationMs: number): boolean =>
  durationMs <= quickAnswerMs || plainRead.test(path)
