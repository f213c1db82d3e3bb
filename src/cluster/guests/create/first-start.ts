/**
 * Starts a guest that a job has just created, and describes the result: its state, its address and how to log in.
 *
 * Before sending the start request, we store whether the guest was already running. A job that resumes after a crash
 * therefore waits for its own start task, instead of assuming that someone else started the guest. If the job fails,
 * the stored result also shows that the guest was created and only needs to be started.
 */

import { UserError } from '../../../core/errors.ts'
import { interpolate } from '../../../core/language.ts'
import { optionalField } from '../../../core/message.ts'
import { known, observe } from '../../../core/observed.ts'
import type { Strings } from '../../../core/ports.ts'
import { quoteForShell } from '../../../core/shell.ts'
import type { StoredSteps } from '../../../core/steps.ts'
import { findChosenGuest } from '../../../core/work/chosen-guest.ts'
import type { Outcome } from '../../../core/worker.ts'
import type { GuestRef } from '../../../proxmox/port.ts'
import { describeStatus } from '../describe-guest.ts'
import { runTask, taskType, type WithSteps } from '../guest-job.ts'
import { readCondition, warnOfCondition } from '../read-condition.ts'

const addressPolling = { intervalMs: 2000, timeoutMs: 60_000 }
/**
 * The `start` step runs twice: this iteration stores whether the guest was already running, and iteration 1 starts it.
 */
const precheckIteration = 0

/**
 * Runs the `start` step. Skips the start if the guest is already running, as when a user started it before a retry.
 * @throws UserError if the start fails
 */
export async function startNewGuest(context: WithSteps<'start'>, guest: GuestRef): Promise<void> {
  const { proxmox, step } = context
  const wasRunning = await step.run(
    'start',
    async () => (await proxmox.guestState(guest)).status !== 'stopped',
    precheckIteration,
  )
  if (wasRunning) return

  await runTask(context, 'start', {
    guest,
    type: taskType(guest, 'start'),
    send: () => proxmox.guestPower(guest, 'start'),
  })
}

/** Waits up to a minute for the guest to report an IP address, and returns the first one, if any. */
export async function waitForAddress(
  { proxmox, pollUntil }: WithSteps<never>,
  guest: GuestRef,
): Promise<string | undefined> {
  const addresses = await pollUntil(async () => {
    const reported = await observe(proxmox.guestAddresses(guest))
    if (reported.isKnown) return reported.value.length > 0 ? reported.value : undefined

    // Stop polling if we lack the privilege. Before Proxmox VE 9, tokens from `quorum setup` can't query the guest
    // agent.
    return reported.reason.kind === 'privilege' ? [] : undefined
  }, addressPolling)
  return addresses?.[0]
}

export type VerifiedGuest = Required<Pick<Outcome, 'verified' | 'fields' | 'warnings'>>

/**
 * Reads the state of the started guest, and returns it as card fields and warnings.
 * @throws UserError `stopped-after-start` if the guest has already stopped again
 */
export async function readStartedState(
  context: WithSteps<never, { name: string }> & { strings: Strings },
  guest: GuestRef,
): Promise<VerifiedGuest> {
  const { payload, proxmox, strings } = context
  const reading = await readCondition(proxmox, guest)
  if (reading.condition === 'stopped') throw new UserError('stopped-after-start', { vmid: guest.vmid })

  const warnings = warnOfCondition(context, { ...guest, name: payload.name }, reading)
  const fields = optionalField(strings.labels.status, warnings.length === 0 && describeStatus(reading.status, strings))
  // `verified` is the job's evidence that it has checked the result on the cluster.
  return { verified: known(reading), fields, warnings }
}

/**
 * Returns the result of `readStartedState`, with extra fields for the guest's address and the `ssh` command to log in.
 * @throws UserError `stopped-after-start`
 */
export async function describeStartedGuest(
  context: WithSteps<never, { name: string }> & { strings: Strings },
  guest: GuestRef,
  { address, user }: { address: string | undefined; user: string | undefined },
): Promise<VerifiedGuest> {
  const { strings } = context
  const started = await readStartedState(context, guest)
  const fields = [
    ...started.fields,
    { name: strings.guests.address, value: address ?? strings.common.unknown },
    ...optionalField(strings.newGuest.login, address && user && `\`ssh ${quoteForShell(`${user}@${address}`)}\``),
  ]
  return { ...started, fields }
}

/**
 * Returns a note for a job that failed after creating the guest, so that the user starts it instead of creating it
 * again. Returns an empty array if the job didn't get that far.
 */
export function describeMissingStart(results: StoredSteps, strings: Strings): string[] {
  const vmid = findChosenGuest(results)?.vmid
  if (vmid === undefined || !results.has('start', precheckIteration)) return []
  return [interpolate(strings.newGuest.onlyStartLeft, { vmid })]
}
