/** Starts a guest that a job has just created, and describes the result. */

import { Refused } from '../../../core/errors.ts'
import { fill } from '../../../core/language.ts'
import { type Field, optionalField } from '../../../core/message.ts'
import type { Words } from '../../../core/ports.ts'
import { quoteForShell } from '../../../core/shell.ts'
import { inRound, type Results } from '../../../core/worker.ts'
import type { GuestRef } from '../../../proxmox/port.ts'
import { describeStatus } from '../describe-guest.ts'
import { runTask, taskType, type WithSteps } from '../guest-job.ts'
import { readAddresses } from '../network.ts'
import { chosenVmids } from './create-guest.ts'

const addressTimeoutMs = 60_000

/** Runs the step `start`. Before a retry, somebody may have started the guest by hand. @throws Refused if the start fails */
export async function startNewGuest(context: WithSteps<'start'>, guest: GuestRef): Promise<void> {
  const { proxmox, step } = context
  const isRunning = await step('start', async () => (await proxmox.guestState(guest)).status !== 'stopped', 0)
  if (isRunning) return

  await runTask(context, 'start', {
    guest,
    type: taskType(guest, 'start'),
    send: () => proxmox.guestPower(guest, 'start'),
  })
}

/** The first address that the guest reports within a minute. */
export const waitForAddress = ({ proxmox, until }: WithSteps<never>, guest: GuestRef): Promise<string | undefined> =>
  until(async () => (await readAddresses(proxmox, guest))?.[0], { everyMs: 2000, withinMs: addressTimeoutMs })

/** The guest's state as Proxmox shows it now. @throws Refused `stopped-after-start` */
export async function readStartedState(
  { proxmox, words }: WithSteps<never> & { words: Words },
  guest: GuestRef,
): Promise<Field> {
  const { status } = await proxmox.guestState(guest)
  if (status === 'stopped') throw new Refused('stopped-after-start', { vmid: guest.vmid })
  return { name: words.labels.status, value: describeStatus(status, words) }
}

/** The guest's state as Proxmox shows it now, its address, and how to log in. @throws Refused `stopped-after-start` */
export async function describeStartedGuest(
  context: WithSteps<never> & { words: Words },
  guest: GuestRef,
  { address, user }: { address: string | undefined; user: string | undefined },
): Promise<Field[]> {
  const { words } = context
  return [
    await readStartedState(context, guest),
    { name: words.guests.address, value: address ?? words.say.unknown },
    ...optionalField(words.newGuest.login, address && user && `\`ssh ${quoteForShell(`${user}@${address}`)}\``),
  ]
}

/** Tells the user that only the start is missing if a job failed after creating the guest, so that they do not create it again. */
export function describeMissingStart(results: Results, words: Words): string[] {
  const vmid = chosenVmids(results).at(-1)
  return inRound('start', 0) in results ? [fill(words.newGuest.onlyStartLeft, { vmid })] : []
}
