import { z } from 'zod'
import { fill } from '../../core/language.ts'
import { type Action, commandButton } from '../../core/message.ts'
import { type Need, reads } from '../../core/needs.ts'
import type { Words } from '../../core/ports.ts'
import type { RunContext, TaskEnd } from '../../core/worker.ts'
import type { GuestRef } from '../../proxmox/port.ts'
import { describeStatus } from './describe-guest.ts'
import { findSameGuest, guestTitle } from './guest.ts'

/** The guest of a job. The name proves that its VMID was not given to another guest meanwhile. */
export const GuestId = z.object({ vmid: z.int().min(100), kind: z.enum(['qemu', 'lxc']), name: z.string() })
export type GuestId = z.output<typeof GuestId>

export const toGuestId = ({ vmid, kind, name }: GuestId): GuestId => ({ vmid, kind, name })

export const lockGuest = ({ vmid }: { vmid?: number | undefined }): string[] =>
  vmid === undefined ? [] : [`guest:${vmid}`]

/** What the acting token needs to create, grow or move a disk. */
export const diskNeeds: Need[] = [
  { path: '/vms/{vmid}', privileges: ['VM.Config.Disk'] },
  { path: '/storage/{storage}', privileges: ['Datastore.AllocateSpace'] },
]

/** The same for all hardware and options: each kind of key has a privilege of its own. */
export const configNeeds: Need[] = [
  ...diskNeeds,
  { path: '/vms/{vmid}', privileges: ['VM.Config.CPU', 'VM.Config.Memory', 'VM.Config.HWType', 'VM.Config.Options'] },
  { path: '/vms/{vmid}', privileges: ['VM.Config.CDROM', 'VM.Config.Network'] },
  { path: '/sdn/zones/{zone}', privileges: ['SDN.Use'], since: 8 },
]

export const createNeeds: Need[] = [
  reads.storages,
  { path: '/vms/{vmid}', privileges: ['VM.Allocate'] },
  ...configNeeds,
]

/** The context of any worker that has these steps. */
export type WithSteps<Step extends string, Payload = unknown> = Pick<
  RunContext<Payload, { steps: Record<Step, string>; done: string }>,
  'payload' | 'job' | 'proxmox' | 'step' | 'effect' | 'follow' | 'until' | 'claim' | 'shows'
>

/** The step `find`: the guest may have migrated since the plan. @throws Refused as `findSameGuest` */
export const locateGuest = ({ payload, proxmox, job, step }: WithSteps<'find', GuestId>): Promise<GuestRef> =>
  step('find', async () => {
    const { node, kind, vmid } = await findSameGuest(proxmox, payload, job.cluster)
    return { node, kind, vmid }
  })

/** Most task types of VMs begin with `qm`, and those of containers with `vz`. */
export const taskType = ({ kind }: Pick<GuestRef, 'kind'>, action: string): string =>
  `${kind === 'qemu' ? 'qm' : 'vz'}${action}`

/** Starts a task of a guest at most once and waits for its end. @throws Refused if it fails */
export async function runTask<Step extends string>(
  { effect, follow }: WithSteps<NoInfer<Step>>,
  step: Step,
  { guest, type, send, round }: { guest: GuestRef; type: string; send(): Promise<string>; round?: number },
): Promise<TaskEnd> {
  return follow(step, await effect(step, { node: guest.node, types: [type], id: String(guest.vmid), send }, round))
}

/** The `leftovers` of a job that creates nothing: where its guest is and in which state, with a lock that may have remained. */
export async function describeGuestNow({
  payload,
  proxmox,
  words,
}: Pick<RunContext<GuestId, never>, 'payload' | 'proxmox' | 'words'>): Promise<string[]> {
  const values = { guest: guestTitle(payload), vmid: payload.vmid }
  const guest = (await proxmox.resources()).guests.find(({ vmid }) => vmid === payload.vmid)
  if (!guest) return [fill(words.guests.deleted, values)]

  const { status, lock } = await proxmox.guestState(guest)
  const lines = [fill(words.guests.stateNow, { ...values, node: guest.node, status: describeStatus(status, words) })]
  if (lock !== undefined) lines.push(fill(words.guests.stillLocked, { ...values, lock }))
  return lines
}

/** A button for a command about one guest, such as `vm start 100`. */
export const guestButton = (action: keyof Words['guests']['buttons'], vmid: number, { guests }: Words): Action =>
  commandButton(`${action} ${vmid}`, guests.buttons[action])

/** For a setting that waits for a reboot. Which night is meant is decided by the click, in the zone of the person who clicks. */
export const rebootButtons = (vmid: number, words: Words): Action[] => [
  guestButton('vm reboot', vmid, words),
  commandButton(`vm reboot ${vmid} at:tonight`, words.guests.rebootTonight),
]
