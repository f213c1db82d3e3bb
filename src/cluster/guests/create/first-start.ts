/**
 * Starts a guest that a job has just created, and describes the result: its state, its address and how to log in.
 *
 * Before sending the start request, we store whether the guest was already running. A job that resumes after a crash
 * therefore waits for its own start task, instead of assuming that someone else started the guest. If the job fails,
 * the stored result also shows that the guest was created and only needs to be started.
 */

import { UserError } from '../../../core/errors.ts'
import { interpolate } from '../../../core/language.ts'
import type { Field } from '../../../core/message.ts'
import { type Observed, observe } from '../../../core/observed.ts'
import type { Strings } from '../../../core/ports.ts'
import { quoteForShell } from '../../../core/shell.ts'
import { defineStep, type StoredSteps } from '../../../core/steps.ts'
import { findChosenGuest } from '../../../core/work/chosen-guest.ts'
import type { GuestRef } from '../../../proxmox/port.ts'
import { describeStatus } from '../describe-guest.ts'
import { taskType, type WithSteps } from '../guest-job.ts'
import { readCondition, warnOfCondition } from '../read-condition.ts'

/** What the job's card says about the state of the new guest. */
export interface GuestReport {
  fields: Field[]
  warnings: string[]
}

type ReportContext = WithSteps<never, { name: string }> & { strings: Strings }

/** The step that stores whether the guest was running before the job tried to start it. */
const wasRunningStep = defineStep('start', 'was-running').returning<boolean>()

const addressPolling = { intervalMs: 2000, timeoutMs: 60_000 }

/**
 * Starts the guest, unless it is already running, as when a user started it before a retry.
 * @throws UserError if the start fails
 */
export async function startNewGuest({ proxmox, step }: WithSteps<'start'>, guest: GuestRef): Promise<void> {
  const wasRunning = await step.run(wasRunningStep, async () => {
    const { status } = await proxmox.guestState(guest)
    return status !== 'stopped'
  })
  if (wasRunning) return

  await step.task('start', {
    node: guest.node,
    types: [taskType(guest, 'start')],
    id: String(guest.vmid),
    send: () => proxmox.guestPower(guest, 'start'),
  })
}

/** Waits up to a minute for the guest to report an IP address, and returns the first one, if any. */
export async function waitForAddress(context: WithSteps<never>, guest: GuestRef): Promise<string | undefined> {
  const addresses = await context.pollUntil(async () => {
    const reported = await observe(context.proxmox.guestAddresses(guest))
    return isWorthAskingAgain(reported) ? undefined : reported
  }, addressPolling)

  return addresses?.isKnown ? addresses.value[0] : undefined
}

function isWorthAskingAgain(addresses: Observed<string[]>): boolean {
  if (addresses.isKnown) return addresses.value.length === 0

  // Waiting won't bring a missing privilege. Before Proxmox VE 9, tokens from `quorum setup` can't ask the guest agent.
  return addresses.reason.kind !== 'privilege'
}

/**
 * Reports the status of the started guest, or a warning if it isn't working normally.
 * @throws UserError `stopped-after-start` if the guest has already stopped again
 */
export async function readStartedState(context: ReportContext, guest: GuestRef): Promise<GuestReport> {
  const { payload, proxmox, strings } = context

  const state = await readCondition(proxmox, guest)
  if (state.condition === 'stopped') throw new UserError('stopped-after-start', { vmid: guest.vmid })

  const warnings = warnOfCondition(context, { vmid: guest.vmid, name: payload.name }, state)
  if (warnings.length > 0) return { fields: [], warnings }

  const statusField = { name: strings.labels.status, value: describeStatus(state.status, strings) }
  return { fields: [statusField], warnings: [] }
}

/**
 * Returns the result of `readStartedState`, with extra fields for the guest's address and the `ssh` command to log in.
 * @throws UserError `stopped-after-start`
 */
export async function describeStartedGuest(
  context: ReportContext,
  guest: GuestRef,
  login: { address: string | undefined; user: string | undefined },
): Promise<GuestReport> {
  const { strings } = context
  const { address, user } = login
  const { fields, warnings } = await readStartedState(context, guest)

  fields.push({ name: strings.guests.address, value: address ?? strings.common.unknown })
  if (address && user) {
    const destination = quoteForShell(`${user}@${address}`)
    fields.push({ name: strings.newGuest.login, value: `\`ssh ${destination}\`` })
  }
  return { fields, warnings }
}

/**
 * Confirms that a new guest that wasn't started exists. There is nothing to report about its state.
 * @throws Proxmox's error if it has no configuration for the guest
 */
export async function readUnstartedState({ proxmox }: WithSteps<never>, guest: GuestRef): Promise<GuestReport> {
  await proxmox.guestConfig(guest)
  return { fields: [], warnings: [] }
}

/**
 * Returns a note for a job that failed after creating the guest, so that the user starts it instead of creating it
 * again. Returns an empty array if the job didn't get that far.
 */
export function describeMissingStart(results: StoredSteps, strings: Strings): string[] {
  const guest = findChosenGuest(results)
  const hasReachedStart = results.get(wasRunningStep) !== undefined
  if (!guest || !hasReachedStart) return []

  return [interpolate(strings.newGuest.onlyStartLeft, { vmid: guest.vmid })]
}
