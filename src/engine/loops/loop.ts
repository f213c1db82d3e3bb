/**
 * Tracks the health of one background loop. From the results of its rounds (iterations), it determines whether the loop
 * is working, keeps failing or is hanging.
 *
 * The loop has its own clock, which only advances through `tick`, and the process only advances it while Redis accepts
 * writes. As a result, a Redis outage (which has its own alarm) doesn't mark loops as broken. Neither does a suspended
 * machine or a change of the system clock.
 */
import { randomUUID } from 'node:crypto'
import { describeLoopWork, formatLoopId, isCritical, type LoopId, loopKinds } from './list.ts'

/** `unproven` means that no round has succeeded yet, or that recent rounds failed but not enough for `failing`. */
export type LoopState = 'working' | 'unproven' | 'failing' | 'hanging'

export interface LoopStatus extends LoopId {
  state: LoopState
  /** Identifies the current failure. It stays the same until the loop recovers, so all processes use the same card. */
  failureId: string
}

/** The controls that a loop's work function receives for one iteration. */
export interface Round {
  signal: AbortSignal
  /** Reports an error without ending the round, for example when one of several incidents couldn't be updated. */
  fail(error: unknown, about?: object): void
  /** Reports progress, so that a long round isn't considered hanging. */
  progress(): void
  /** Marks the round as not having attempted its work, so that it isn't taken as evidence of a recovery. */
  skip(): void
}

export type Work = (round: Round) => Promise<unknown>

export interface LoopOptions extends LoopId {
  /** Overrides the loop's `limitMinutes` from list.ts. */
  limitMs?: number
  /**
   * How long the work itself backs off from items that have failed. Rounds that succeed during this time may just have
   * skipped those items, so they don't prove a recovery.
   */
  holdsBackMs?: number
}

export interface LoopPorts {
  log: Record<'debug' | 'warn' | 'error', (about: object, text: string) => void>
  /** Returns whether Proxmox or Redis caused the error. Incidents and alarms report those with their real cause. */
  isOutsideFault(error: unknown): boolean
}

/**
 * A loop is `failing` once this many rounds have failed over at least this long. A brief burst of errors may just be a
 * reconnect, which the next round makes up for.
 */
const failingAfter = { rounds: 3, ms: 6000 }
/** How long a loop must go without errors to recover, so that intermittent failures produce only one card. */
const recoversAfterMs = 10_000

export class Loop {
  readonly options: LoopOptions
  readonly #ports: LoopPorts
  /** The rounds that are currently running. */
  readonly #rounds = new Set<{ progressAtMs: number }>()
  #nowMs = 0
  #hasLastRoundSucceeded = false
  /** The number and times of the rounds that have failed since the last recovery. */
  #errors: { rounds: number; firstAtMs: number; lastAtMs: number } | undefined
  #failure = { id: randomUUID(), hasBegun: false }

  constructor(options: LoopOptions, ports: LoopPorts) {
    this.options = options
    this.#ports = ports
  }

  /**
   * Runs one round and logs its errors. It never rejects, and rounds may overlap. Returns `excused` if the round was
   * skipped or only had errors that don't count against the loop.
   */
  async run(work: Work, signal: AbortSignal): Promise<'succeeded' | 'failed' | 'excused'> {
    const round = { progressAtMs: this.#nowMs }
    const problems = new Set<'failed' | 'excused'>()
    const fail = (error: unknown, about: object = {}): void => {
      // An error doesn't count against the loop if the loop is being stopped.
      problems.add(signal.aborted ? 'excused' : this.#logAndClassify(error, about))
    }
    const progress = (): void => {
      round.progressAtMs = this.#nowMs
    }

    this.#rounds.add(round)
    try {
      await work({ signal, fail, progress, skip: () => void problems.add('excused') })
    } catch (error) {
      fail(error)
    }
    this.#rounds.delete(round)

    this.#hasLastRoundSucceeded = problems.size === 0
    if (problems.size === 0) return 'succeeded'
    if (!problems.has('failed')) return 'excused'

    const { rounds = 0, firstAtMs = this.#nowMs } = this.#errors ?? {}
    this.#errors = { rounds: rounds + 1, firstAtMs, lastAtMs: this.#nowMs }
    return 'failed'
  }

  /**
   * Logs an error and decides whether it counts against the loop. Errors caused by Proxmox or Redis are excused, except
   * in critical loops, which are needed most while the cluster is down.
   */
  #logAndClassify(err: unknown, about: object): 'failed' | 'excused' {
    const { log, isOutsideFault } = this.#ports
    const fields = { loop: formatLoopId(this.options), ...about, err }
    const text = `could not ${describeLoopWork(this.options, 'en')}`

    if (!isCritical(this.options) && isOutsideFault(err)) {
      log.debug(fields, text)
      return 'excused'
    }
    log[isCritical(this.options) ? 'error' : 'warn'](fields, text)
    return 'failed'
  }

  /** Advances the loop's clock by `elapsedMs` and returns its current status. */
  tick(elapsedMs: number): LoopStatus {
    const { name, cluster, holdsBackMs = 0 } = this.options
    this.#nowMs += elapsedMs

    const msSinceLastError = this.#nowMs - (this.#errors?.lastAtMs ?? 0)
    if (this.#hasLastRoundSucceeded && msSinceLastError >= holdsBackMs + recoversAfterMs) this.#errors = undefined

    const state = this.#findState()
    // Once a broken loop works again, create a new ID so that its next failure gets its own card.
    if (isBroken({ state })) this.#failure.hasBegun = true
    if (state === 'working' && this.#failure.hasBegun) this.#failure = { id: randomUUID(), hasBegun: false }
    return { name, cluster, state, failureId: this.#failure.id }
  }

  #findState(): LoopState {
    const { name, holdsBackMs = 0, limitMs = loopKinds[name].limitMinutes * 60_000 } = this.options
    if ([...this.#rounds].some(({ progressAtMs }) => this.#nowMs - progressAtMs > limitMs)) return 'hanging'

    // Wait for `holdsBackMs` after startup too, because items that failed before a restart are still being skipped.
    const isProven = this.#hasLastRoundSucceeded && this.#nowMs >= holdsBackMs
    if (!this.#errors) return isProven ? 'working' : 'unproven'

    const { rounds, firstAtMs, lastAtMs } = this.#errors
    return rounds >= failingAfter.rounds && lastAtMs - firstAtMs >= failingAfter.ms ? 'failing' : 'unproven'
  }
}

export const isBroken = ({ state }: { state: LoopState }): boolean => state === 'failing' || state === 'hanging'
