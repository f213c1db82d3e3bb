/**
 * Finds the guest that a user named, as in `vm stop web1`, and reads what commands need in order to plan a change to
 * it.
 *
 * The cluster-wide list resolves a name to a VMID and a node, but can be up to 10 s old. So we read the configuration
 * and state from the guest's own node, and those values take precedence.
 *
 * Time passes between planning a change, the user's confirmation and the job. `getConfirmedState` and
 * `getEssentialState` return the values that are compared to detect a change in between. One of them is the `digest`,
 * Proxmox's checksum of the configuration.
 */
import { UserError } from '../../core/errors.ts'
import { findGuest, findVmidsByName, readResources } from '../../core/guests/find.ts'
import { refuseOldName } from '../../core/guests/renamed-guests.ts'
import type { JobRequest } from '../../core/worker.ts'
import type { Guest, GuestConfig, GuestState, Proxmox, Resources } from '../../proxmox/port.ts'
import { parseConfig } from './config/parse.ts'
import { requireReachableGuest } from './removed-nodes.ts'

/** A guest with its configuration and state, read from its own node, and the rest of the cluster's resources. */
export interface GuestFacts extends Resources {
  guest: Guest
  config: GuestConfig
  state: GuestState
  /** The Proxmox CLI tool that manages this kind of guest. */
  tool: 'qm' | 'pct'
  /** The guest's ID in HA, such as `vm:100` or `ct:101`. */
  sid: string
  /**
   * How to refer to the guest in a suggested command: by name, or by VMID if the name is ambiguous or can't be typed.
   */
  called: string
}

/**
 * Returns whether the name is a placeholder such as `VM 100` or `CT101`. Proxmox uses these for guests without a name,
 * and for every new guest during its first seconds.
 */
export const isUnnamed = ({ name }: Pick<Guest, 'name'>): boolean => /^(?:VM |CT ?)\d+$/.test(name)

/** Formats a guest for chat messages, such as `VM 100 (web1)` or `CT 101 (dns)`. */
export function guestTitle({ kind, vmid, name }: Pick<Guest, 'kind' | 'vmid' | 'name'>): string {
  const label = `${kind === 'qemu' ? 'VM' : 'CT'} ${vmid}`
  const hasName = name !== '' && name !== String(vmid) && !isUnnamed({ name })
  return hasName ? `${label} (${name})` : label
}

export const guestCliName = ({ kind }: Pick<Guest, 'kind'>) => (kind === 'qemu' ? 'qm' : 'pct')

/** Returns the configuration key that holds the guest's name. */
export const nameKey = (kind: Guest['kind']) => (kind === 'qemu' ? 'name' : 'hostname')

/**
 * Finds the guest that the user named and reads it from its node, normally in three requests. It doesn't filter by
 * kind, so `vm start` also finds containers and `ct start` also finds VMs.
 * @param cloneNode the node that a clone will be created on. It selects among templates with the same name, which users
 *   without shared storage keep on each node.
 * @throws UserError `unknown-guest`, `unknown-guest-near`, `ambiguous-guest`, or an error of `requireReachableGuest`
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
  requireReachableGuest(resources.nodes, listed, cluster)

  const [config, state] = await Promise.all([
    proxmox.guestConfig(listed, { signal }),
    proxmox.guestState(listed, { signal }),
  ])

  // Prefer the node's values, since the list is up to 10 s old, and reject a name that the guest no longer has.
  const guest = { ...listed, name: state.name || listed.name, template: parseConfig(config).isTemplate }
  refuseOldName(typedGuest, { listed: listed.name, current: guest.name }, cluster)

  const sid = `${guest.kind === 'qemu' ? 'vm' : 'ct'}:${guest.vmid}`
  const isNameUnique = findVmidsByName(resources.guests, guest.name).length === 1
  // A name with whitespace, or one that looks like a VMID, can't be used as a command argument.
  const isNameTypable = !/\s|^\d+$/.test(guest.name)
  const called = isNameUnique && isNameTypable ? guest.name : String(guest.vmid)
  return { ...resources, guest, config, state, tool: guestCliName(guest), sid, called }
}

/** If several guests have this name and all are templates, returns the one on `node`. */
function findTemplateOn(guests: readonly Guest[], name: string, node: string | undefined): Guest | undefined {
  const vmids = findVmidsByName(guests, name)
  const namesakes = guests.filter(({ vmid }) => vmids.includes(vmid))
  if (namesakes.length < 2 || !namesakes.every(({ template }) => template)) return undefined

  const onNode = namesakes.filter((template) => template.node.toLowerCase() === node?.toLowerCase())
  return onNode.length === 1 ? onNode[0] : undefined
}

/**
 * Finds a job's guest again, since it may have migrated after the job was planned.
 * @throws UserError `another-guest` if the VMID now belongs to another guest, and the same errors as `findGuest`
 */
export async function findSameGuest(
  proxmox: Proxmox,
  { vmid, kind, name }: Pick<Guest, 'vmid' | 'kind' | 'name'>,
  cluster: string,
): Promise<Guest> {
  const guest = findGuest((await readResources(proxmox)).guests, String(vmid), cluster)
  // If the names differ, ask the node. For up to 10 s, the list has no name for a new guest and the old name for a
  // renamed one.
  const isSameName = guest.name === name || isUnnamed({ name }) || (await proxmox.guestState(guest)).name === name
  if (isSameName && guest.kind === kind) return guest
  throw new UserError('another-guest', { vmid, name, now: guest.name })
}

/** Returns the facts that a user's confirmation applies to. If any of them changes, the user is asked again. */
export const getConfirmedState = ({ guest, state, config }: GuestFacts) => ({
  node: guest.node,
  status: state.status,
  digest: config.digest,
  ha: state.haManaged,
})

/**
 * Returns the facts that must be unchanged for a scheduled job to run. We compare the configuration itself instead of
 * its digest, because each snapshot changes `parent` and thus the digest, so hourly snapshots would stop every
 * scheduled job. The MAC addresses and UUIDs in it also reveal if another guest has taken over the VMID.
 */
export function getEssentialState(facts: GuestFacts, { payload }: JobRequest): unknown {
  // The variables with an underscore only serve to leave those keys out.
  const { digest: _digest, parent: _parent, lock: _lock, ...config } = facts.config
  const { digest: _plannedDigest, ...jobPayload } = payload as Record<string, unknown>
  return { ...getConfirmedState(facts), digest: null, config, work: jobPayload }
}

/** The codes with which `refuseLocked` refuses. */
export const lockedCodes: readonly string[] = ['guest-locked', 'guest-in-backup', 'container-locked']

/** Throws a user error if the guest has a Proxmox lock. */
export function refuseLocked({ guest, config: { lock } }: GuestFacts): void {
  if (lock === undefined) return

  const values = { lock, vmid: guest.vmid }
  if (lock === 'backup' && guest.backup) throw new UserError('guest-in-backup', values)
  // Containers get a different message, because Proxmox has no API for unlocking them.
  if (guest.kind === 'lxc') throw new UserError('container-locked', values)
  throw new UserError('guest-locked', values)
}

/** Throws the user error `must-be-stopped` unless the guest is stopped. */
export function refuseRunning({ guest, state }: GuestFacts): void {
  if (state.status !== 'stopped') throw new UserError('must-be-stopped', { guest: guestTitle(guest), vmid: guest.vmid })
}

/** Returns whether the VM has the guest agent enabled. Always true for containers, which shut down without one. */
export const hasAgent = ({ guest, config }: { guest: Pick<Guest, 'kind'>; config: GuestConfig }): boolean =>
  guest.kind === 'lxc' || parseConfig(config).isAgentEnabled
