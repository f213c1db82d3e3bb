/**
 * Drives the UPS state machine in tests, without a UPS, Redis or real time. The methods can be chained to describe a
 * scenario. For example, this one has a critical battery for 64 seconds, followed by a successful shutdown:
 *
 *     new PowerFailure().reads('critical', 64).endsJob('ok', 'down')
 */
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

const makeReading = (status: Partial<UpsStatus>): UpsPoll['reading'] => ({
  state: 'read',
  source: 'battery',
  isBatteryLow: false,
  ...status,
})

export const readings = {
  mains: makeReading({ source: 'mains', runtimeSeconds: 1800, chargePercent: 100 }),
  mainsNearlyEmpty: makeReading({ source: 'mains', runtimeSeconds: 300 }),
  mainsLow: makeReading({ source: 'mains', isBatteryLow: true }),
  calibration: makeReading({ source: 'calibration', runtimeSeconds: 60, isBatteryLow: true }),
  battery: makeReading({ runtimeSeconds: 1500, chargePercent: 83 }),
  critical: makeReading({ runtimeSeconds: 600, chargePercent: 33 }),
  nearlyEmpty: makeReading({ runtimeSeconds: 150 }),
  noRuntime: makeReading({}),
  low: makeReading({ isBatteryLow: true }),
  stale: { state: 'unknown', fault: 'stale' },
} satisfies Record<string, UpsPoll['reading']>

const pollSeconds = 2

/** Feeds readings to the state machine, and fakes the jobs and the shutdown record that it depends on. */
export class PowerFailure {
  state: UpsState = { version: 0 }
  /** The input for the next poll. */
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
  /** The kinds of all jobs that the state machine has requested, in order. */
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

  /** The last stored stage of the newest outage. Unlike `stage`, it is still available after the outage has ended. */
  get lastStage(): OutageStage | undefined {
    return this.history.findLast(({ outage }) => outage)?.outage?.stage
  }

  /** Polls for `seconds`, with the named reading as the result. */
  reads(name: keyof typeof readings, seconds = pollSeconds): this {
    return this.#polls(readings[name], seconds)
  }

  /** Polls a UPS that has a full battery and reports this raw NUT status, such as `OB LB`. */
  says(status: string, seconds = pollSeconds): this {
    const variables = { 'ups.status': status, 'battery.charge': '100', 'battery.runtime': '1800' }
    return this.#polls(interpretVariables(new Map(Object.entries(variables))) as UpsPoll['reading'], seconds)
  }

  /** The last reading, as a job or command would interpret it. */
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
      // If this poll requested a job, pretend that the job is now running.
      if (order?.atMs !== this.facts.nowMs) continue
      this.orders.push(order.kind)
      this.facts.job = { state: 'running' }
    }
    return this
  }

  /** Lets time pass without polling. */
  pauses(seconds: number): this {
    this.#uptimeMs += seconds * 1000
    return this.setsClock(seconds)
  }

  /** Simulates a process restart, with the new process taking over after `seconds`. */
  restarts(seconds: number): this {
    this.#observer = new UpsObserver(() => this.#uptimeMs)
    return this.pauses(seconds)
  }

  /** Like `restarts`, but also resets the machine's uptime. */
  reboots(seconds: number): this {
    this.#uptimeMs = 0
    return this.restarts(seconds)
  }

  /** Moves the wall clock without changing the machine's uptime. */
  setsClock(seconds: number): this {
    this.facts.nowMs += seconds * 1000
    return this
  }

  /** Finishes the current job. If `phase` is given, the job leaves a shutdown record in that phase. */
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

/** Returns a scenario in which the rule has requested a shutdown that is still running. */
export const shuttingDown = (): PowerFailure => new PowerFailure().reads('critical', 64)

/** Returns a scenario in which the rule has shut the cluster down. */
export const shutDown = (): PowerFailure => shuttingDown().endsJob('ok', 'down').reads('critical')
