import { judgeReading } from '../../../../src/features/power/nut/judge.ts'
import { UpsObserver } from '../../../../src/features/power/nut/observer.ts'
import { interpretVariables } from '../../../../src/features/power/nut/status.ts'
import type { UpsRule, UpsStatus } from '../../../../src/features/power/power.ts'
import type { Outage, OutageStage, RuleJobKind, UpsPoll, UpsState } from '../../../../src/features/power/ups/outage.ts'
import { type AbortResult, abort, advanceUpsState } from '../../../../src/features/power/ups/ups-state.ts'

export const rule: UpsRule = {
  runtimeLeftMs: 600_000,
  countdownMs: 60_000,
  forceAfterMs: 120_000,
  stableForMs: 300_000,
}

const read = (status: Partial<UpsStatus>): UpsPoll['reading'] => ({
  state: 'read',
  source: 'battery',
  isBatteryLow: false,
  ...status,
})

export const readings = {
  mains: read({ source: 'mains', runtimeSeconds: 1800, chargePercent: 100 }),
  mainsNearlyEmpty: read({ source: 'mains', runtimeSeconds: 300 }),
  mainsLow: read({ source: 'mains', isBatteryLow: true }),
  calibration: read({ source: 'calibration', runtimeSeconds: 60, isBatteryLow: true }),
  battery: read({ runtimeSeconds: 1500, chargePercent: 83 }),
  critical: read({ runtimeSeconds: 600, chargePercent: 33 }),
  nearlyEmpty: read({ runtimeSeconds: 150 }),
  noRuntime: read({}),
  low: read({ isBatteryLow: true }),
  stale: { state: 'unknown', fault: 'stale' },
} satisfies Record<string, UpsPoll['reading']>

const pollSeconds = 2

/** Plays readings to the state machine, and stands for the jobs and the record around it. */
export class PowerFailure {
  state: UpsState = { version: 0 }
  readonly facts: UpsPoll = {
    nowMs: Date.UTC(2026, 11, 17, 3, 12),
    witnessed: new UpsObserver().recall(),
    reading: readings.mains,
    rule,
    record: undefined,
    job: undefined,
    runningJob: undefined,
    clusterSeenAtMs: undefined,
  }
  /** Every job that was ordered. */
  readonly orders: RuleJobKind[] = []
  readonly history: UpsState[] = []

  #uptimeMs = 30 * 86_400_000
  #observer = new UpsObserver(() => this.#uptimeMs)

  get outage(): Outage | undefined {
    return this.state.outage
  }

  get stage(): OutageStage | undefined {
    return this.outage?.stage
  }

  /** How the newest outage stood when it was last stored. */
  get lastStage(): OutageStage | undefined {
    return this.history.findLast(({ outage }) => outage)?.outage?.stage
  }

  /** Polls for so many seconds. */
  reads(name: keyof typeof readings, seconds = pollSeconds): this {
    return this.#polls(readings[name], seconds)
  }

  /** Polls a UPS that has these words as its status, and a full battery. */
  says(status: string, seconds = pollSeconds): this {
    const variables = { 'ups.status': status, 'battery.charge': '100', 'battery.runtime': '1800' }
    return this.#polls(interpretVariables(new Map(Object.entries(variables))) as UpsPoll['reading'], seconds)
  }

  /** What a job or a command makes of the last reading. */
  get judged(): UpsPoll['reading'] {
    const witnessed = { ...new UpsObserver().recall(), machineUptimeMs: this.#uptimeMs }
    return judgeReading(this.state, { ...this.facts, witnessed })
  }

  #polls(reading: UpsPoll['reading'], seconds: number): this {
    this.facts.reading = reading

    for (let passed = 0; passed < seconds; passed += pollSeconds) {
      this.pauses(pollSeconds)
      this.facts.witnessed = { ...this.#observer.recall(), machineUptimeMs: this.#uptimeMs }
      this.state = advanceUpsState(this.state, this.facts)
      this.#observer.note(this.facts)
      this.history.push(this.state)

      const order = this.outage?.order
      if (order?.atMs !== this.facts.nowMs) continue
      this.orders.push(order.kind)
      this.facts.job = { state: 'running' }
    }
    return this
  }

  /** Nobody polls for so many seconds. */
  pauses(seconds: number): this {
    this.#uptimeMs += seconds * 1000
    return this.setsClock(seconds)
  }

  /** A new process takes over after so many seconds. */
  restarts(seconds: number): this {
    this.#observer = new UpsObserver(() => this.#uptimeMs)
    return this.pauses(seconds)
  }

  reboots(seconds: number): this {
    this.#uptimeMs = 0
    return this.restarts(seconds)
  }

  /** Moves the wall clock alone. */
  setsClock(seconds: number): this {
    this.facts.nowMs += seconds * 1000
    return this
  }

  endsJob(state: 'ok' | 'warning' | 'failed' | 'cancelled', phase?: NonNullable<UpsPoll['record']>['phase']): this {
    this.facts.job = { state, endedAt: this.facts.nowMs, cancelledBy: state === 'cancelled' ? 'web:ana' : undefined }
    return phase ? this.hasRecord(phase, 'ups') : this
  }

  hasRecord(phase: NonNullable<UpsPoll['record']>['phase'], orderedBy: 'person' | 'ups'): this {
    const nodes = [{ name: 'pve1', isCephMonitor: false, commandedAtMs: this.facts.nowMs }]
    this.facts.record = { phase, orderedBy, nodes }
    return this
  }

  clicksAbort(beganAtMs = this.outage?.beganAtMs ?? 0): AbortResult {
    const { state, result } = abort(this.state, beganAtMs, 'web:ana')
    this.state = state
    return result
  }
}

/** The rule has ordered its shutdown, which runs. */
export const shuttingDown = (): PowerFailure => new PowerFailure().reads('critical', 64)

/** The rule has shut the cluster down. */
export const shutDown = (): PowerFailure => shuttingDown().endsJob('ok', 'down').reads('critical')
