/**
 * Starts a guest that a job has just created, and describes the result: its state, its address and how to log in.
 *
 * Whether the guest ran already is stored before the start is sent. So a job that resumes after a crash does not take
 * its own start for somebody else's, and waits for that task. The stored answer also tells a failed job that only the
 * start is missing.
 */

import { UserError } from '../../../core/errors.ts'
import { interpolate } from '../../../core/language.ts'
import { optionalField } from '../../../core/message.ts'
import { known, observe } from '../../../core/observed.ts'
import type { Strings } from '../../../core/ports.ts'
import { quoteForShell } from '../../../core/shell.ts'
import type { StoredSteps } from '../../../core/steps.ts'
import type { Outcome } from '../../../core/worker.ts'
import type { GuestRef } from '../../../proxmox/port.ts'
import { describeStatus } from '../describe-guest.ts'
import { runTask, taskType, type WithSteps } from '../guest-job.ts'
import { readCondition, warnOfCondition } from '../read-condition.ts'
import { findChosenGuest } from './create-guest.ts'

const addressPolling = { intervalMs: 2000, timeoutMs: 60_000 }
/** The iteration of the step `start` that stores whether the guest was running before. */
const precheckIteration = 0

/** Runs the step `start`. Before a retry, somebody may have started the guest by hand. @throws UserError if the start fails */
export async function startNewGuest(context: WithSteps<'start'>, guest: GuestRef): Promise<void> {
  const { proxmox, runStep } = context
  const hasProcess = await runStep(
    'start',
    async () => (await proxmox.guestState(guest)).status !== 'stopped',
    precheckIteration,
  )
  if (hasProcess) return

  await runTask(context, 'start', {
    guest,
    type: taskType(guest, 'start'),
    send: () => proxmox.guestPower(guest, 'start'),
  })
}

/** The first address that the guest reports within a minute. */
export async function waitForAddress(
  { proxmox, pollUntil }: WithSteps<never>,
  guest: GuestRef,
): Promise<string | undefined> {
  const addresses = await pollUntil(async () => {
    const reading = await observe(proxmox.guestAddresses(guest))
    if (reading.isKnown) return reading.value.length > 0 ? reading.value : undefined

    // Before Proxmox VE 9, the tokens of `quorum setup` may not ask the guest agent. Waiting would not change that.
    return reading.reason.kind === 'privilege' ? [] : undefined
  }, addressPolling)
  return addresses?.[0]
}

export type VerifiedGuest = Required<Pick<Outcome, 'verified' | 'fields' | 'warnings'>>

/** The guest's state as Proxmox shows it now. @throws UserError `stopped-after-start` */
export async function readStartedState(
  context: WithSteps<never, { name: string }> & { strings: Strings },
  guest: GuestRef,
): Promise<VerifiedGuest> {
  const { payload, proxmox, strings } = context
  const reading = await readCondition(proxmox, guest)
  if (reading.condition === 'stopped') throw new UserError('stopped-after-start', { vmid: guest.vmid })

  const warnings = warnOfCondition(context, { ...guest, name: payload.name }, reading)
  const fields = optionalField(strings.labels.status, warnings.length === 0 && describeStatus(reading.status, strings))
  return { verified: known(reading), fields, warnings }
}

/** The guest's state as Proxmox shows it now, its address, and how to log in. @throws UserError `stopped-after-start` */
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

/** Tells the user that only the start is missing if a job failed after creating the guest, so that they do not create it again. */
export function describeMissingStart(results: StoredSteps, strings: Strings): string[] {
  const vmid = findChosenGuest(results)?.vmid
  if (vmid === undefined || !results.has('start', precheckIteration)) return []
  return [interpolate(strings.newGuest.onlyStartLeft, { vmid })]
}
