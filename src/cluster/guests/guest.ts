/**
 * Finds the guest (a VM or container) that a person has named, and reads what commands need to plan a change of it.
 *
 * The cluster's list resolves a name to a VMID and a node, but it is up to 10 s old. So the configuration and the state
 * are read from the guest's own node, and their values win.
 *
 * Time passes between a plan, its confirmation and its job. `getConfirmedState` and `getPlanEssentials` give the values
 * that are compared to notice a change meanwhile. One of them is the `digest`, Proxmox's checksum of the configuration.
 */
import { UserError } from '../../core/errors.ts'
import { findGuest, findVmidsByName, readResources, requireNodeOfGuest } from '../../core/guests/find.ts'
import { refuseOldName } from '../../core/guests/renamed-guests.ts'
import type { JobRequest } from '../../core/worker.ts'
import type { Guest, GuestConfig, GuestState, Proxmox, Resources } from '../../proxmox/port.ts'
import { parseConfig } from './config/parse.ts'

/** A guest with its configuration and state, read from its own node, and the rest of the cluster's resources. */
export interface GuestFacts extends Resources {
  guest: Guest
  config: GuestConfig
  state: GuestState
  /** The shell command that manages it. */
  tool: 'qm' | 'pct'
  /** Its id in HA: `vm:100`, `ct:101`. */
  sid: string
  /** What to type for it: its name, or its VMID if the name could mean another guest. */
  called: string
}

/** Proxmox calls a guest without a name `VM 100` or `CT101`, and for some seconds every new guest. */
export const isUnnamed = ({ name }: Pick<Guest, 'name'>): boolean => /^(?:VM |CT ?)\d+$/.test(name)

/** What cards call a guest: `VM 100 (web1)`, `CT 101 (dns)`. */
export function guestTitle({ kind, vmid, name }: Pick<Guest, 'kind' | 'vmid' | 'name'>): string {
  const label = `${kind === 'qemu' ? 'VM' : 'CT'} ${vmid}`
  const hasName = name !== '' && name !== String(vmid) && !isUnnamed({ name })
  return hasName ? `${label} (${name})` : label
}

export const guestCliName = ({ kind }: Pick<Guest, 'kind'>) => (kind === 'qemu' ? 'qm' : 'pct')

/** The key of the configuration that holds the name. */
export const nameKey = (kind: Guest['kind']) => (kind === 'qemu' ? 'name' : 'hostname')

/**
 * Finds the guest that a person named and reads it from its own node, in three requests. `vm start` also finds containers,
 * and `ct start` VMs.
 * @param cloneNode the node for a clone. Without shared storage, people keep a template of the same name on each node.
 * @throws UserError `unknown-guest`, `unknown-guest-near`, `ambiguous-guest`, `node-offline`
 */
export async function readGuest(
  proxmox: Proxmox,
  typedGuest: string,
  cluster: string,
  signal: AbortSignal,
  cloneNode?: string,
): Promise<GuestFacts> {
  const resources = await readResources(proxmox, signal)
  const listed =
    findTemplateOn(resources.guests, typedGuest, cloneNode) ?? findGuest(resources.guests, typedGuest, cluster)
  requireNodeOfGuest(resources.nodes, listed, cluster)

  const [config, state] = await Promise.all([
    proxmox.guestConfig(listed, { signal }),
    proxmox.guestState(listed, { signal }),
  ])

  // The list is up to 10 s old.
  const guest = { ...listed, name: state.name || listed.name, template: parseConfig(config).isTemplate }
  refuseOldName(typedGuest, { listed: listed.name, current: guest.name }, cluster)

  const sid = `${guest.kind === 'qemu' ? 'vm' : 'ct'}:${guest.vmid}`
  const isNameUnique = findVmidsByName(resources.guests, guest.name).length === 1
  const isNameTypable = !/\s|^\d+$/.test(guest.name)
  const called = isNameUnique && isNameTypable ? guest.name : String(guest.vmid)
  return { ...resources, guest, config, state, tool: guestCliName(guest), sid, called }
}

function findTemplateOn(guests: readonly Guest[], name: string, node: string | undefined): Guest | undefined {
  const vmids = findVmidsByName(guests, name)
  const namesakes = guests.filter(({ vmid }) => vmids.includes(vmid))
  if (namesakes.length < 2 || !namesakes.every(({ template }) => template)) return undefined

  const onNode = namesakes.filter((template) => template.node.toLowerCase() === node?.toLowerCase())
  return onNode.length === 1 ? onNode[0] : undefined
}

/**
 * Finds the guest of a job again; it may have migrated since the plan.
 * @throws UserError `another-guest` if its VMID now belongs to another guest, and as `findGuest`
 */
export async function findSameGuest(
  proxmox: Proxmox,
  { vmid, kind, name }: Pick<Guest, 'vmid' | 'kind' | 'name'>,
  cluster: string,
): Promise<Guest> {
  const guest = findGuest((await readResources(proxmox)).guests, String(vmid), cluster)
  // For up to 10 s the list has no name for a new guest, and the old one for a renamed guest.
  const hasName = guest.name === name || isUnnamed({ name }) || (await proxmox.guestState(guest)).name === name
  if (hasName && guest.kind === kind) return guest
  throw new UserError('another-guest', { vmid, name, now: guest.name })
}

/** What a person confirms with a plan about a guest: if any of it has changed since, they are asked again. */
export const getConfirmedState = ({ guest, state, config }: GuestFacts) => ({
  node: guest.node,
  status: state.status,
  digest: config.digest,
  ha: state.haManaged,
})

/**
 * The `essentials` of a plan about a guest. A snapshot changes `parent` and with it the digest, and hourly ones would stop every
 * scheduled job. The rest of the configuration stays in: its MAC addresses and UUIDs also tell the guest from a successor.
 */
export function getPlanEssentials(facts: GuestFacts, { payload }: JobRequest): unknown {
  const { digest: _digest, parent: _parent, lock: _lock, ...config } = facts.config
  const { digest: _plannedDigest, ...jobPayload } = payload as Record<string, unknown>
  return { ...getConfirmedState(facts), digest: null, config, work: jobPayload }
}

/** @throws UserError `guest-locked` */
export function refuseLocked({ guest, config: { lock } }: GuestFacts): void {
  if (lock === undefined) return

  const values = { lock, vmid: guest.vmid }
  if (lock === 'backup' && guest.backup) throw new UserError('guest-in-backup', values).withCode('guest-locked')
  // Proxmox has no API to unlock a container.
  if (guest.kind === 'lxc') throw new UserError('container-locked', values).withCode('guest-locked')
  throw new UserError('guest-locked', values)
}

/** @throws UserError `must-be-stopped` */
export function refuseRunning({ guest, state }: GuestFacts): void {
  if (state.status !== 'stopped') throw new UserError('must-be-stopped', { guest: guestTitle(guest), vmid: guest.vmid })
}

/** Whether a shutdown can ask the guest agent. Containers need none. */
export const hasAgent = ({ guest, config }: { guest: Pick<Guest, 'kind'>; config: GuestConfig }): boolean =>
  guest.kind === 'lxc' || parseConfig(config).isAgentEnabled
