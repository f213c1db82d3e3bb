/** Starts a guest that a job has just created, and describes the result. */

import { Refused } from '../../../core/errors.ts'
import { fill } from '../../../core/language.ts'
import { optionalField } from '../../../core/message.ts'
import { known } from '../../../core/observed.ts'
import type { Words } from '../../../core/ports.ts'
import { quoteForShell } from '../../../core/shell.ts'
import { inRound, type Outcome, type Results } from '../../../core/worker.ts'
import type { GuestRef } from '../../../proxmox/port.ts'
import { describeStatus } from '../describe-guest.ts'
import { runTask, taskType, type WithSteps } from '../guest-job.ts'
import { readAddresses } from '../network.ts'
import { readCondition, warnOfCondition } from '../read-condition.ts'
import { chosenVmids } from './create-guest.ts'

const addressTimeoutMs = 60_000

/** Runs the step `start`. Before a retry, somebody may have started the guest by hand. @throws Refused if the start fails */
export async function startNewGuest(context: WithSteps<'start'>, guest: GuestRef): Promise<void> {
  const { proxmox, step } = context
  const hasProcess = await step('start', async () => (await proxmox.guestState(guest)).status !== 'stopped', 0)
  if (hasProcess) return

  await runTask(context, 'start', {
    guest,
    type: taskType(guest, 'start'),
    send: () => proxmox.guestPower(guest, 'start'),
  })
}

/** The first address that the guest reports within a minute. */
export const waitForAddress = ({ proxmox, until }: WithSteps<never>, guest: GuestRef): Promise<string | undefined> =>
  until(async () => (await readAddresses(proxmox, guest))?.[0], { everyMs: 2000, withinMs: addressTimeoutMs })

type StartedGuest = Required<Pick<Outcome, 'verified' | 'fields' | 'warnings'>>

/** The guest's state as Proxmox shows it now. @throws Refused `stopped-after-start` */
export async function readStartedState(
  context: WithSteps<never, { name: string }> & { words: Words },
  guest: GuestRef,
): Promise<StartedGuest> {
  const { payload, proxmox, words } = context
  const reading = await readCondition(proxmox, guest)
  if (reading.condition === 'stopped') throw new Refused('stopped-after-start', { vmid: guest.vmid })

  const warnings = warnOfCondition(context, { ...guest, name: payload.name }, reading)
  const fields = optionalField(words.labels.status, warnings.length === 0 && describeStatus(reading.status, words))
  return { verified: known(reading), fields, warnings }
}

/** The guest's state as Proxmox shows it now, its address, and how to log in. @throws Refused `stopped-after-start` */
export async function describeStartedGuest(
  context: WithSteps<never, { name: string }> & { words: Words },
  guest: GuestRef,
  { address, user }: { address: string | undefined; user: string | undefined },
): Promise<StartedGuest> {
  const { words } = context
  const started = await readStartedState(context, guest)
  const fields = [
    ...started.fields,
    { name: words.guests.address, value: address ?? words.say.unknown },
    ...optionalField(words.newGuest.login, address && user && `\`ssh ${quoteForShell(`${user}@${address}`)}\``),
  ]
  return { ...started, fields }
}

/** Tells the user that only the start is missing if a job failed after creating the guest, so that they do not create it again. */
export function describeMissingStart(results: Results, words: Words): string[] {
  const vmid = chosenVmids(results).at(-1)
  return inRound('start', 0) in results ? [fill(words.newGuest.onlyStartLeft, { vmid })] : []
}
