/**
 * Building blocks for the workers that act on a single guest: its identity in the job payload, its lock, the Proxmox
 * privileges and the common steps.
 *
 * While a job waits in the queue, its guest may migrate, or be deleted and have its VMID reused. So the payload doesn't
 * include a node. Instead, the first step (`locateGuest`) finds the guest again and checks its name. That result is
 * stored, so after a crash the job uses the same node, where `runTask` finds the task that it already started instead
 * of starting another.
 */
import { z } from 'zod'
import { interpolate } from '../../core/language.ts'
import { type Action, commandButton } from '../../core/message.ts'
import { bestEffort } from '../../core/observed.ts'
import { type Permission, readPermissions } from '../../core/permissions.ts'
import type { Strings } from '../../core/ports.ts'
import type { TaskEnd } from '../../core/step-runner.ts'
import type { RunContext } from '../../core/worker.ts'
import type { Guest, GuestRef } from '../../proxmox/port.ts'
import { describeStatus } from './describe-guest.ts'
import { findSameGuest, guestTitle } from './guest.ts'

/** Identifies a job's guest. The name lets us detect that the VMID was given to another guest in the meantime. */
export const GuestId = z.object({ vmid: z.int().min(100), kind: z.enum(['qemu', 'lxc']), name: z.string() })
export type GuestId = z.output<typeof GuestId>

export const toGuestId = ({ vmid, kind, name }: GuestId): GuestId => ({ vmid, kind, name })

/** Returns the name of Quorum's own lock on the guest, which keeps two jobs from changing it at the same time. */
export const listGuestLocks = ({ vmid }: { vmid?: number | undefined }): string[] =>
  vmid === undefined ? [] : [`guest:${vmid}`]

/** The privileges that Quorum's write token needs to create, grow or move a disk. */
export const diskPermissions: Permission[] = [
  { path: '/vms/{vmid}', privileges: ['VM.Config.Disk'] },
  { path: '/storage/{storage}', privileges: ['Datastore.AllocateSpace'] },
]

/** The privileges needed to change any hardware or option. Proxmox has a separate one for each kind of setting. */
export const configPermissions: Permission[] = [
  ...diskPermissions,
  { path: '/vms/{vmid}', privileges: ['VM.Config.CPU', 'VM.Config.Memory', 'VM.Config.HWType', 'VM.Config.Options'] },
  { path: '/vms/{vmid}', privileges: ['VM.Config.CDROM', 'VM.Config.Network'] },
  { path: '/sdn/zones/{zone}', privileges: ['SDN.Use'], since: 8 },
]

/** The privileges needed to choose a VMID. Without them, Proxmox silently omits backups from a storage's contents. */
export const vmidPermissions: Permission[] = [
  readPermissions.storages,
  { path: '/vms/{vmid}', privileges: ['VM.Backup'] },
  { path: '/storage/{storage}', privileges: ['Datastore.AllocateSpace'] },
]

export const createPermissions: Permission[] = [
  ...vmidPermissions,
  { path: '/vms/{vmid}', privileges: ['VM.Allocate'] },
  ...configPermissions,
]

/** The job context of any worker that has these steps. */
export type WithSteps<Step extends string, Payload = unknown> = Pick<
  RunContext<Payload, { steps: Record<Step, string>; done: string }>,
  'payload' | 'job' | 'proxmox' | 'step' | 'pollUntil' | 'reserve' | 'addCardFields'
>

/**
 * Runs the `find` step, which looks up the guest's current node in case it has migrated since the job was planned.
 * @throws UserError the same errors as `findSameGuest`
 */
export const locateGuest = ({ payload, proxmox, job, step }: WithSteps<'find', GuestId>): Promise<GuestRef> =>
  step.run('find', async () => {
    const { node, kind, vmid } = await findSameGuest(proxmox, payload, job.cluster)
    return { node, kind, vmid }
  })

/**
 * Waits up to 12 s for the cluster's guest list to show a change. That list takes a guest's name and template flag from
 * statistics that arrive every 10 s. The user's next command is planned from it, so jobs that change either should
 * wait.
 */
export async function waitUntilListed(
  { payload, proxmox, pollUntil }: Pick<WithSteps<never, GuestId>, 'payload' | 'proxmox' | 'pollUntil'>,
  showsChange: (guest: Guest) => boolean,
): Promise<void> {
  const find = async (): Promise<Guest | undefined> =>
    (await proxmox.resources()).guests.find((guest) => guest.vmid === payload.vmid && showsChange(guest))
  // Ignore a timeout or error: the change itself has succeeded, and only the list is late.
  await bestEffort(pollUntil(find, { intervalMs: 2000, timeoutMs: 12_000 }), 'the configuration has proved the change')
}

/** Returns the Proxmox task type for an action, such as `qmstart` for a VM or `vzstart` for a container. */
export const taskType = ({ kind }: Pick<GuestRef, 'kind'>, action: string): string =>
  `${kind === 'qemu' ? 'qm' : 'vz'}${action}`

/**
 * Starts a guest's task and waits for it to finish. After a crash, it finds the task that it already started, by node,
 * `type` and VMID, instead of calling `send` again. In a loop, pass `iteration`, which becomes the step's key.
 * @throws UserError if the task fails
 */
export function runTask<Step extends string>(
  { step }: WithSteps<NoInfer<Step>>,
  stepName: Step,
  { guest, type, send, iteration }: { guest: GuestRef; type: string; send(): Promise<string>; iteration?: number },
): Promise<TaskEnd> {
  return step.task(stepName, { node: guest.node, types: [type], id: String(guest.vmid), send }, iteration)
}

/**
 * Describes the guest's current node, state and any remaining lock. Workers that create nothing use this as their
 * `leftovers` hook, which tells the user what a failed job left behind.
 */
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

/** Builds a button that runs a command on one guest, such as `vm start 100`. */
export const guestButton = (action: keyof Strings['guests']['buttons'], vmid: number, { guests }: Strings): Action =>
  commandButton(`${action} ${vmid}`, guests.buttons[action])

/**
 * Builds buttons to reboot now or tonight, for a setting that only applies after a reboot. "Tonight" is resolved when
 * the button is clicked, in the time zone of the user who clicks.
 */
export const rebootButtons = (vmid: number, strings: Strings): Action[] => [
  guestButton('vm reboot', vmid, strings),
  commandButton(`vm reboot ${vmid} at:tonight`, strings.guests.rebootTonight),
]
