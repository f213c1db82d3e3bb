/**
 * Judges one background loop by its rounds: it works, keeps failing, or hangs.
 *
 * Its time passes only with `tick`, which a process calls while Redis takes writes. So an outage of Redis, which has an
 * alarm of its own, makes no loop fail. Nor does a suspended machine or a clock that is set.
 */
import { randomUUID } from 'node:crypto'
import { describeLoopWork, formatLoopId, isCritical, type LoopId, loopKinds } from './list.ts'

/** `unproven`: no round has succeeded yet, or a few have just failed. */
export type LoopState = 'working' | 'unproven' | 'failing' | 'hanging'

export interface LoopStatus extends LoopId {
  state: LoopState
  /** It stays the same during one failure, so that every process names its card alike. */
  failureId: string
}

export interface Round {
  signal: AbortSignal
  /** Counts an error after which the round goes on, such as that of one incident among several. */
  fail(error: unknown, about?: object): void
  /** Shows that a long round does not hang. */
  progress(): void
  /** The round has not tried its work, so it proves no recovery. */
  skip(): void
}

export type Work = (round: Round) => Promise<unknown>

export interface LoopOptions extends LoopId {
  /** Replaces the limit in the list of loops. */
  limitMs?: number
  /** If the work itself holds back what has failed, rounds succeed for this long without proving anything. */
  holdsBackMs?: number
}

export interface LoopPorts {
  log: Record<'debug' | 'warn' | 'error', (about: object, text: string) => void>
  /** Whether Proxmox or Redis has caused the error. Incidents and alarms report those with their real cause. */
  isOutsideFault(error: unknown): boolean
}

/** A few errors within a moment can be a reconnect, which the next round makes up for. */
const failingAfter = { rounds: 3, ms: 6000 }
/** A loop that fails on and off gets one card. */
const recoversAfterMs = 10_000

export class Loop {
  readonly options: LoopOptions
  readonly #ports: LoopPorts
  readonly #rounds = new Set<{ progressAtMs: number }>()
  #nowMs = 0
  #hasLastRoundSucceeded = false
  #errors: { rounds: number; firstAtMs: number; lastAtMs: number } | undefined
  #failure = { id: randomUUID(), hasBegun: false }

  constructor(options: LoopOptions, ports: LoopPorts) {
    this.options = options
    this.#ports = ports
  }

  /** Runs a round and logs its errors. It never rejects, and rounds may overlap. */
  async run(work: Work, signal: AbortSignal): Promise<'succeeded' | 'failed' | 'excused'> {
    const round = { progressAtMs: this.#nowMs }
    const verdicts = new Set<'failed' | 'excused'>()
    const fail = (error: unknown, about: object = {}): void => {
      verdicts.add(signal.aborted ? 'excused' : this.#judge(error, about))
    }
    const progress = (): void => {
      round.progressAtMs = this.#nowMs
    }

    this.#rounds.add(round)
    try {
      await work({ signal, fail, progress, skip: () => void verdicts.add('excused') })
    } catch (error) {
      fail(error)
    }
    this.#rounds.delete(round)

    this.#hasLastRoundSucceeded = verdicts.size === 0
    if (verdicts.size === 0) return 'succeeded'
    if (!verdicts.has('failed')) return 'excused'

    const { rounds = 0, firstAtMs = this.#nowMs } = this.#errors ?? {}
    this.#errors = { rounds: rounds + 1, firstAtMs, lastAtMs: this.#nowMs }
    return 'failed'
  }

  /** A critical loop has no excuse, since it is needed most while the cluster is down. */
  #judge(err: unknown, about: object): 'failed' | 'excused' {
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

  tick(elapsedMs: number): LoopStatus {
    const { name, cluster, holdsBackMs = 0 } = this.options
    this.#nowMs += elapsedMs

    const quietMs = this.#nowMs - (this.#errors?.lastAtMs ?? 0)
    if (this.#hasLastRoundSucceeded && quietMs >= holdsBackMs + recoversAfterMs) this.#errors = undefined

    const state = this.#findState()
    if (isBroken({ state })) this.#failure.hasBegun = true
    if (state === 'working' && this.#failure.hasBegun) this.#failure = { id: randomUUID(), hasBegun: false }
    return { name, cluster, state, failureId: this.#failure.id }
  }

  #findState(): LoopState {
    const { name, holdsBackMs = 0, limitMs = loopKinds[name].limitMinutes * 60_000 } = this.options
    if ([...this.#rounds].some(({ progressAtMs }) => this.#nowMs - progressAtMs > limitMs)) return 'hanging'

    // What failed before a restart is still held back after it.
    const isProven = this.#hasLastRoundSucceeded && this.#nowMs >= holdsBackMs
    if (!this.#errors) return isProven ? 'working' : 'unproven'

    const { rounds, firstAtMs, lastAtMs } = this.#errors
    return rounds >= failingAfter.rounds && lastAtMs - firstAtMs >= failingAfter.ms ? 'failing' : 'unproven'
  }
}

export const isBroken = ({ state }: { state: LoopState }): boolean => state === 'failing' || state === 'hanging'
