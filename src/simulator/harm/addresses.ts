/**
 * Detects that two running guests get the same fixed address on the same bridge and VLAN. A container has its address
 * in `netN`, and a VM gets it from `ipconfigN` through its cloud-init drive.
 */
import { parseProperties } from '../base/properties.ts'
import { isCloudinit, isNetKey, listDrives } from '../model/drives.ts'
import type { GuestConfig, GuestProcess } from '../model/guests.ts'
import type { Cause } from '../model/harm.ts'
import type { NodeContext } from '../model/model.ts'
import { findPowerCause } from './nodes.ts'
import { recordHarm } from './record.ts'

interface FixedAddress {
  address: string
  /** The bridge and the VLAN tag. */
  network: string
}

/** An address that a guest shares with the running guest `otherVmid`. */
export interface Conflict {
  address: string
  otherVmid: number
}

/** The requests that have asked HA to start a guest. HA does so later, in a task of its own. */
const haRequests = new WeakMap<GuestConfig, Cause | undefined>()
/** The conflicts that each guest already had when it last stopped, and the request that stopped it. */
const lastStops = new WeakMap<GuestConfig, { conflicts: Conflict[]; cause: Cause | undefined }>()

/** Remembers a request that may make HA start the stopped guest. */
export function noteHaRequest({ sim, node, cause }: NodeContext, vmid: number): void {
  const guest = node.config.guests.get(vmid)
  const isRunning = sim.nodes.some((other) => other.config === node.config && other.processes.has(vmid))
  if (guest && !isRunning) haRequests.set(guest, cause)
}

export function noteAddressesAtStop(place: NodeContext, guest: GuestConfig): void {
  lastStops.set(guest, { conflicts: listConflicts(place, guest.vmid), cause: place.cause })
}

/** Records harm if the guest that has just started shares an address. */
export function noteAddressesAtStart(place: NodeContext, guest: GuestConfig): void {
  const request = place.cause ?? haRequests.get(guest)
  haRequests.delete(guest)

  // A guest that only restarts, as in a reboot or a failover, isn't blamed for the conflicts that it had before.
  const lastStop = lastStops.get(guest)
  const isRestart = request === undefined || request === lastStop?.cause
  const knownConflicts = isRestart ? (lastStop?.conflicts ?? []) : []

  const isBooting = place.node.tasks.some(({ tag, endtime }) => tag === 'pve-guests' && endtime === undefined)
  const bootCause = isBooting ? findPowerCause(place.node) : undefined
  noteNewConflicts({ ...place, cause: request ?? bootCause }, guest.vmid, knownConflicts)
}

/** Records each conflict that the guest has now, and that isn't among `known`. */
export function noteNewConflicts(place: NodeContext, vmid: number, known: readonly Conflict[]): void {
  const { sim, node, cause } = place
  for (const { address, otherVmid } of listConflicts(place, vmid)) {
    if (known.some((conflict) => conflict.address === address && conflict.otherVmid === otherVmid)) continue
    recordHarm(sim, cause, { kind: 'duplicate-address', node: node.name, vmids: [vmid, otherVmid], subject: address })
  }
}

/** Returns the addresses that the guest shares with other running guests. A stopped guest has none. */
export function listConflicts({ sim, node }: NodeContext, vmid: number): Conflict[] {
  const process = node.processes.get(vmid)
  const ownAddresses = process ? listAddresses(process) : []
  if (ownAddresses.length === 0) return []

  const isOwn = ({ address, network }: FixedAddress): boolean =>
    ownAddresses.some((own) => own.address === address && own.network === network)
  return sim.nodes
    .filter(({ config }) => config === node.config)
    .flatMap(({ processes }) => [...processes.values()])
    .filter((other) => other.vmid !== vmid)
    .flatMap((other) =>
      listAddresses(other)
        .filter(isOwn)
        .map(({ address }) => ({ address, otherVmid: other.vmid })),
    )
}

function listAddresses({ type, keys, qmpstatus }: GuestProcess): FixedAddress[] {
  // The process that backs up a stopped VM doesn't boot it.
  if (qmpstatus === 'prelaunch') return []
  if (type === 'qemu' && !listDrives(keys).some(({ drive }) => isCloudinit(drive))) return []

  return Object.keys(keys)
    .filter(isNetKey)
    .flatMap((key) => {
      const card = parseProperties(String(keys[key]), 'model')
      if (card.bridge === undefined || card.link_down === '1') return []

      const ipconfig = String(keys[key.replace('net', 'ipconfig')] ?? '')
      const { ip, ip6 } = type === 'lxc' ? card : parseProperties(ipconfig, 'ip')
      // A fixed address has a prefix length, unlike `dhcp`, `auto` and `manual`.
      const addresses = [ip, ip6].flatMap((value) => /^(.+)\/\d+$/.exec(value ?? '')?.[1] ?? [])
      return addresses.map((address) => ({ address: address.toLowerCase(), network: `${card.bridge} ${card.tag}` }))
    })
}
