/**
 * The state that the steps of one `cluster shutdown` share, and the checks that end it early.
 *
 * A shutdown must stop when it is no longer wanted. One that the UPS rule has started ends when the mains return, so
 * its waits keep reading the UPS. And any shutdown ends after an interruption of more than 15 minutes, such as a crash
 * of the worker. To notice that, the job saves its record about once a minute as a heartbeat.
 */

import { z } from 'zod'
import { Unavailable, UserError } from '../../../core/errors.ts'
import { defineStep } from '../../../core/steps.ts'
import { steadyNow } from '../../../core/time.ts'
import type { RunContext } from '../../../core/worker.ts'
import { OutcomeUnknown, PveError } from '../../../proxmox/errors/errors.ts'
import type { UpsReading, UpsStatus } from '../power.ts'
import type { ShutdownRecord } from '../shutdown-record.ts'
import { findUpsStatus } from './battery.ts'
import type { SeenNode } from './stop-nodes.ts'
import type { shutdownTexts } from './texts.ts'

export const ShutdownPayload = z.object({ orderedBy: z.enum(['person', 'ups']) })

export type ShutdownContext = RunContext<z.output<typeof ShutdownPayload>, typeof shutdownTexts.en>

/** The cluster as it was when the shutdown began. */
export interface Beginning {
  beganAtMs: number
  nodes: SeenNode[]
  runningVmids: number[]
  /** The nodes outside the cluster, which get no command. Earlier releases did not store them. */
  absentNodes?: string[]
}

export const rememberStep = defineStep('remember').returning<Beginning>()

/** The shutdown must not go on, although nothing has failed. */
export class EndedEarly extends Error {
  override readonly name = 'EndedEarly'
  readonly reason: 'mains-back' | 'battery-unconfirmed' | 'stale'

  constructor(reason: EndedEarly['reason']) {
    super(reason)
    this.reason = reason
  }
}

/** Whether Proxmox has refused or not answered. A cancel, the loss of the job and a bug are something else. */
export const isFailedCall = (error: unknown): error is Error =>
  [UserError, Unavailable, PveError, OutcomeUnknown].some((kind) => error instanceof kind)

/** After a longer interruption, people may have put the cluster back to work. */
const staleAfterMs = 15 * 60_000
const heartbeatMs = 60_000
/** A UPS is asked in each round of a wait. One that does not answer takes seconds to fail, so it is asked less often. */
const upsValidForMs = { read: 0, unknown: 10_000, 'not-configured': Number.POSITIVE_INFINITY }

/** What the steps of one shutdown share: its record, and what the UPS has said last. */
export class ShutdownJob {
  readonly context: ShutdownContext
  readonly record: ShutdownRecord
  #ups: UpsStatus | undefined
  #upsValidUntilMs = 0

  constructor(context: ShutdownContext, record: ShutdownRecord) {
    this.context = context
    this.record = record
  }

  /** The status of the UPS while it is on battery. One that falls silent is taken to be as it was last seen. */
  get battery(): UpsStatus | undefined {
    return this.#ups?.source === 'battery' ? this.#ups : undefined
  }

  /** The UPS has ordered this shutdown, and is not on battery any more. */
  get areMainsBack(): boolean {
    return this.context.payload.orderedBy === 'ups' && this.battery === undefined
  }

  get isStale(): boolean {
    return this.#sinceHeartbeatMs > staleAfterMs
  }

  get #sinceHeartbeatMs(): number {
    return Date.now() - (this.record.updatedAtMs ?? this.record.beganAtMs)
  }

  async save(): Promise<void> {
    const { signal, power, job } = this.context
    signal.throwIfAborted()
    this.record.updatedAtMs = Date.now()
    await power.saveShutdown(job.cluster, this.record)
  }

  noteUps(reading: UpsReading): void {
    this.#ups = findUpsStatus(reading) ?? this.#ups
    this.#upsValidUntilMs = steadyNow() + upsValidForMs[reading.state]
  }

  /** Saves the heartbeat and reads the UPS, if due. Call it in each poll. @throws EndedEarly if this process has stood still for too long */
  async refresh(): Promise<void> {
    if (this.isStale) throw new EndedEarly('stale')
    if (this.#sinceHeartbeatMs > heartbeatMs) await this.save()

    const { power, job } = this.context
    if (steadyNow() >= this.#upsValidUntilMs) this.noteUps(await power.readUps(job.cluster))
  }

  /** Before each step that changes something. @throws EndedEarly */
  async requireStillNeeded(): Promise<void> {
    await this.refresh()
    if (this.areMainsBack) throw new EndedEarly('mains-back')
  }
}
