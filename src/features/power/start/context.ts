/**
 * The context of a `cluster start` job, and the waits that its steps use.
 *
 * A start can wait for a long time, and holds the lock that a shutdown needs too. If the power fails again meanwhile,
 * the UPS rule could not shut the cluster down. So every wait here also reads the UPS, and fails the job with
 * `on-battery` when the battery needs the cluster to go down.
 */
import { z } from 'zod'
import { UserError } from '../../../core/errors.ts'
import type { RunContext } from '../../../core/worker.ts'
import { expectClusterToStayOff } from '../expected-events.ts'
import type { ShutdownRecord } from '../shutdown-record.ts'
import { startError, type startTexts } from './texts.ts'

export const StartPayload = z.object({ orderedBy: z.enum(['person', 'ups']) })

export type StartContext = RunContext<z.output<typeof StartPayload>, typeof startTexts.en>

export const pollIntervalMs = 2000
const maxTaskMs = 24 * 3600_000

/** A person may start a cluster on battery, but not keep the UPS rule from shutting it down: both jobs need the same lock. */
async function mustYieldToBattery({ payload, power, job }: StartContext): Promise<boolean> {
  const rule = power.findUpsRule(job.cluster)
  if (payload.orderedBy === 'person' && !rule) return false

  const ups = await power.readUps(job.cluster)
  if (ups.state === 'unknown') return ups.presumed !== undefined
  if (ups.state !== 'read' || ups.source !== 'battery') return false
  if (payload.orderedBy === 'ups' || ups.isBatteryLow) return true

  return rule !== undefined && ups.runtimeSeconds !== undefined && ups.runtimeSeconds * 1000 <= rule.runtimeLeftMs
}

/** @throws UserError `on-battery` */
export async function requirePower(context: StartContext): Promise<void> {
  if (!(await mustYieldToBattery(context))) return

  await expectClusterToStayOff(context)
  throw startError('on-battery')
}

export const isOnBattery = (error: unknown): boolean => error instanceof UserError && error.code === 'on-battery'

/** Whether the condition was met in time. @throws UserError `on-battery` */
export async function waitUntil(
  context: StartContext,
  isMet: () => Promise<boolean>,
  timeoutMs: number,
): Promise<boolean> {
  const check = async (): Promise<'met' | undefined> => {
    await requirePower(context)
    return (await isMet()) ? 'met' : undefined
  }
  return (await context.pollUntil(check, { intervalMs: pollIntervalMs, timeoutMs })) === 'met'
}

/** Follows a task to its end. On battery it is left running. @throws UserError `on-battery`, or why the task has failed */
export async function followTask(context: StartContext, step: 'guests' | 'stop', upid: string): Promise<void> {
  let hasEnded = false
  const taskEnd = context.waitForTask(step, upid).finally(() => {
    hasEnded = true
  })
  await Promise.race([taskEnd, waitUntil(context, async () => hasEnded, maxTaskMs).then(() => taskEnd)])
}

/** Takes out of the record what has been put back, so that a later start does not undo what people have changed since. */
export async function updateRecord(
  { power, job }: StartContext,
  change: (record: ShutdownRecord) => Partial<ShutdownRecord>,
): Promise<void> {
  const record = await power.readShutdown(job.cluster)
  if (record) await power.saveShutdown(job.cluster, { ...record, ...change(record) })
}
