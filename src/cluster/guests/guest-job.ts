/**
 * Building blocks for the workers that act on one guest: its identity in the payload, its lock, the Proxmox privileges,
 * and the common steps.
 *
 * A job can wait in the queue while its guest migrates, or is deleted and its VMID reused. So the payload names no
 * node, and the first step finds the guest again and checks its name. That result is stored: after a crash the job uses
 * the same node, where `runTask` finds the task that it has started instead of sending the call again.
 */
import { z } from 'zod'
import { interpolate } from '../../core/language.ts'
import { type Action, commandButton } from '../../core/message.ts'
import { bestEffort } from '../../core/observed.ts'
import { type Permission, readPermissions } from '../../core/permissions.ts'
import type { Strings } from '../../core/ports.ts'
import type { RunContext, TaskEnd } from '../../core/worker.ts'
import type { Guest, GuestRef } from '../../proxmox/port.ts'
import { describeStatus } from './describe-guest.ts'
import { findSameGuest, guestTitle } from './guest.ts'

/** The guest of a job. The name proves that its VMID was not given to another guest meanwhile. */
export const GuestId = z.object({ vmid: z.int().min(100), kind: z.enum(['qemu', 'lxc']), name: z.string() })
export type GuestId = z.output<typeof GuestId>

export const toGuestId = ({ vmid, kind, name }: GuestId): GuestId => ({ vmid, kind, name })

export const listGuestLocks = ({ vmid }: { vmid?: number | undefined }): string[] =>
  vmid === undefined ? [] : [`guest:${vmid}`]

/** What the token that makes changes needs to create, grow or move a disk. */
export const diskPermissions: Permission[] = [
  { path: '/vms/{vmid}', privileges: ['VM.Config.Disk'] },
  { path: '/storage/{storage}', privileges: ['Datastore.AllocateSpace'] },
]

/** The same for all hardware and options: each kind of key has a privilege of its own. */
export const configPermissions: Permission[] = [
  ...diskPermissions,
  { path: '/vms/{vmid}', privileges: ['VM.Config.CPU', 'VM.Config.Memory', 'VM.Config.HWType', 'VM.Config.Options'] },
  { path: '/vms/{vmid}', privileges: ['VM.Config.CDROM', 'VM.Config.Network'] },
  { path: '/sdn/zones/{zone}', privileges: ['SDN.Use'], since: 8 },
]

export const createPermissions: Permission[] = [
  readPermissions.storages,
  { path: '/vms/{vmid}', privileges: ['VM.Allocate'] },
  ...configPermissions,
]

/** The context of any worker that has these steps. */
export type WithSteps<Step extends string, Payload = unknown> = Pick<
  RunContext<Payload, { steps: Record<Step, string>; done: string }>,
  | 'payload'
  | 'job'
  | 'proxmox'
  | 'runStep'
  | 'hasFinishedStep'
  | 'startTaskOnce'
  | 'waitForTask'
  | 'pollUntil'
  | 'claim'
  | 'inStorageTurn'
  | 'addCardFields'
>

/** The step `find`: the guest may have migrated since the plan. @throws UserError as `findSameGuest` */
export const locateGuest = ({ payload, proxmox, job, runStep }: WithSteps<'find', GuestId>): Promise<GuestRef> =>
  runStep('find', async () => {
    const { node, kind, vmid } = await findSameGuest(proxmox, payload, job.cluster)
    return { node, kind, vmid }
  })

/**
 * Proxmox's list takes a guest's name, and whether it is a template, from statistics that come every 10 s. The next command is
 * planned on that list, so a job that changes either waits for it.
 */
export async function waitUntilListed(
  { payload, proxmox, pollUntil }: Pick<WithSteps<never, GuestId>, 'payload' | 'proxmox' | 'pollUntil'>,
  showsChange: (guest: Guest) => boolean,
): Promise<void> {
  const find = async (): Promise<Guest | undefined> =>
    (await proxmox.resources()).guests.find((guest) => guest.vmid === payload.vmid && showsChange(guest))
  await bestEffort(pollUntil(find, { intervalMs: 2000, timeoutMs: 12_000 }), 'the configuration has proved the change')
}

/** Most task types of VMs begin with `qm`, and those of containers with `vz`. */
export const taskType = ({ kind }: Pick<GuestRef, 'kind'>, action: string): string =>
  `${kind === 'qemu' ? 'qm' : 'vz'}${action}`

/** Starts a task of a guest at most once and waits for its end. @throws UserError if it fails */
export async function runTask<Step extends string>(
  { startTaskOnce, waitForTask }: WithSteps<NoInfer<Step>>,
  step: Step,
  { guest, type, send, iteration }: { guest: GuestRef; type: string; send(): Promise<string>; iteration?: number },
): Promise<TaskEnd> {
  return waitForTask(
    step,
    await startTaskOnce(step, { node: guest.node, types: [type], id: String(guest.vmid), send }, iteration),
  )
}

/** The `leftovers` of a job that creates nothing: where its guest is and in which state, with a lock that may have remained. */
export async function describeGuestNow({
  payload,
  proxmox,
  strings,
}: Pick<RunContext<GuestId, never>, 'payload' | 'proxmox' | 'strings'>): Promise<string[]> {
  const values = { guest: guestTitle(payload), vmid: payload.vmid }
  const guest = (await proxmox.resources()).guests.find(({ vmid }) => vmid === payload.vmid)
  if (!guest) return [interpolate(strings.guests.deleted, values)]

  const { status, lock } = await proxmox.guestState(guest)
  const lines = [
    interpolate(strings.guests.stateNow, { ...values, node: guest.node, status: describeStatus(status, strings) }),
  ]
  if (lock !== undefined) lines.push(interpolate(strings.guests.stillLocked, { ...values, lock }))
  return lines
}

/** A button for a command about one guest, such as `vm start 100`. */
export const guestButton = (action: keyof Strings['guests']['buttons'], vmid: number, { guests }: Strings): Action =>
  commandButton(`${action} ${vmid}`, guests.buttons[action])

/** For a setting that waits for a reboot. Which night is meant is decided by the click, in the zone of the person who clicks. */
export const rebootButtons = (vmid: number, strings: Strings): Action[] => [
  guestButton('vm reboot', vmid, strings),
  commandButton(`vm reboot ${vmid} at:tonight`, strings.guests.rebootTonight),
]
