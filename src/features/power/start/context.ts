/**
 * The context type of the `cluster start` job, and the helpers that its steps use to wait.
 *
 * A start can wait for a long time, and it holds the same lock that a shutdown needs. If the power fails again in that
 * time, the automatic shutdown on battery (the "UPS rule") would be blocked. So every wait here also reads the UPS, and
 * fails the job with `on-battery` if the cluster needs to go down.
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

/**
 * Returns whether the start must stop because of a power cut. An automatic start stops as soon as the UPS is on
 * battery. A user's start may continue on battery, but only until the UPS rule needs to shut the cluster down.
 */
async function mustYieldToBattery({ payload, power, job }: StartContext): Promise<boolean> {
  const rule = power.findUpsRule(job.cluster)
  if (payload.orderedBy === 'person' && !rule) return false

  const ups = await power.readUps(job.cluster)
  if (ups.state === 'unknown') return ups.presumed !== undefined
  if (ups.state !== 'read' || ups.source !== 'battery') return false
  if (payload.orderedBy === 'ups' || ups.isBatteryLow) return true

  return rule !== undefined && ups.runtimeSeconds !== undefined && ups.runtimeSeconds * 1000 <= rule.runtimeLeftMs
}

/** Throws the user error `on-battery` if the start must stop because of a power cut. */
export async function requirePower(context: StartContext): Promise<void> {
  if (!(await mustYieldToBattery(context))) return

  await expectClusterToStayOff(context)
  throw startError('on-battery')
}

export const isOnBattery = (error: unknown): boolean => error instanceof UserError && error.code === 'on-battery'

/**
 * Polls `isMet` while watching the UPS, and returns whether it became true before the timeout.
 * @throws UserError `on-battery`
 */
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

/**
 * Waits for a Proxmox task to finish while watching the UPS. In a power cut, the task is left running.
 * @throws UserError `on-battery`, or the task's error
 */
export async function followTask(context: StartContext, stepName: 'guests' | 'stop', upid: string): Promise<void> {
  let hasEnded = false
  const taskEnd = context.step.waitForTask(stepName, upid).finally(() => {
    hasEnded = true
  })
  // Settle as soon as the task ends. `waitUntil` only runs alongside it to throw in a power cut.
  await Promise.race([taskEnd, waitUntil(context, async () => hasEnded, maxTaskMs).then(() => taskEnd)])
}

/**
 * Applies a change to the stored shutdown record. Steps use this to remove what they have restored, so that a later
 * start doesn't undo what users have changed since.
 */
export async function updateRecord(
  { power, job }: StartContext,
  change: (record: ShutdownRecord) => Partial<ShutdownRecord>,
): Promise<void> {
  const record = await power.readShutdown(job.cluster)
  if (record) await power.saveShutdown(job.cluster, { ...record, ...change(record) })
}
