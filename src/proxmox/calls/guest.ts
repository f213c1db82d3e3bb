/**
 * The Proxmox client's methods for guests: VMs (`qemu` in API paths) and containers (`lxc`). Commands only get
 * `guestReads`, while workers also get `guestWrites`. Each method makes one API call and hides the differences between
 * VMs and containers.
 *
 * The chain of properties forms the API path. For example, `guestAt(api(), guest).snapshot.$(name).$delete()` sends
 * `DELETE /nodes/NODE/KIND/VMID/snapshot/NAME`. The helper that wraps a call determines what it returns:
 * - `read` and `parseWritten` return the response, validated against a schema. An invalid response to a write throws
 *   `OutcomeUnknown`, because the change may have been made and must not be resent blindly.
 * - `send` returns nothing. Proxmox has made the change by the time it responds.
 * - `startTask` returns the ID (UPID) of a task, which can still fail. For example, Proxmox accepts a request to start
 *   a running VM, and the task then fails.
 */
import { z } from 'zod'
import { PveError } from '../errors/errors.ts'
import { isMissingGuestConfig } from '../errors/faults.ts'
import type { CallOptions } from '../http/call-options.ts'
import type { Params } from '../http/params.ts'
import {
  AgentAddressesReply,
  ContainerAddressesReply,
  FeatureReply,
  GuestConfigReply,
  GuestStateReply,
  NodeGuestsReply,
  NodeVmStatesReply,
  PendingReply,
  SnapshotsReply,
} from '../replies/guest.ts'
import { type GuestRef, NextIdReply } from '../replies/resources.ts'
import { UpidReply } from '../replies/task.ts'
import { type Api, type Client, guestAt, parseWritten, send, startTask } from './api.ts'

const AgentInfoReply = z.object({ result: z.object({}) })

/** Like `guestAt`, but for the container-only paths, which are missing from the VM types that `guestAt` uses. */
const containerAt = (api: Api, { node, vmid }: GuestRef) => api.nodes.$(node).lxc.$(vmid)

/**
 * Reads a node's list of guests again if one of them has just left. Proxmox first lists the IDs and then loads each
 * configuration, so the whole list fails if a guest is migrated or deleted in between.
 */
async function retryIfGuestLeft<T>(readList: () => Promise<T>): Promise<T> {
  try {
    return await readList()
  } catch (error) {
    if (!isMissingGuestConfig(error)) throw error
    return readList()
  }
}

export const guestReads = ({ api, read }: Client) => ({
  /** Lists a node's VMs or containers. A new guest's name appears here immediately, unlike in the cluster-wide list. */
  nodeGuests: (node: string, kind: GuestRef['kind'], options?: CallOptions) =>
    retryIfGuestLeft(() => read(NodeGuestsReply, api(options).nodes.$(node)[kind].$get())),
  /** Like `nodeGuests`, plus each VM's QEMU state, such as `paused`. The node queries each VM, waiting up to 3 s. */
  nodeVmStates: (node: string, options?: CallOptions) =>
    retryIfGuestLeft(() => read(NodeVmStatesReply, api(options).nodes.$(node).qemu.$get({ full: true }))),
  guestConfig: (guest: GuestRef, options?: CallOptions) =>
    read(GuestConfigReply, guestAt(api(options), guest).config.$get()),
  guestState: (guest: GuestRef, options?: CallOptions) =>
    read(GuestStateReply, guestAt(api(options), guest).status.current.$get()),
  /** Returns the configuration changes that only take effect on the guest's next start. */
  pendingChanges: (guest: GuestRef, options?: CallOptions) =>
    read(PendingReply, guestAt(api(options), guest).pending.$get()),
  /** Lists the guest's snapshots, oldest first. */
  snapshots: (guest: GuestRef, options?: CallOptions) =>
    read(SnapshotsReply, guestAt(api(options), guest).snapshot.$get()),
  snapshotConfig: (guest: GuestRef, name: string, options?: CallOptions) =>
    read(GuestConfigReply, guestAt(api(options), guest).snapshot.$(name).config.$get()),
  /** Returns whether all of the guest's disks are on storages that support snapshots. */
  canSnapshot: (guest: GuestRef, options?: CallOptions) =>
    read(FeatureReply, guestAt(api(options), guest).feature.$get({ feature: 'snapshot' })),
  /** Returns the guest's IP addresses. For a VM this needs a running guest agent, and otherwise fails after 3 s. */
  guestAddresses: (guest: GuestRef, options?: CallOptions) =>
    guest.kind === 'lxc'
      ? read(ContainerAddressesReply, containerAt(api(options), guest).interfaces.$get())
      : read(AgentAddressesReply, guestAt(api(options), guest).agent['network-get-interfaces'].$get()),
  /**
   * Checks that a VM's guest agent responds, and fails after 3 s if it doesn't. Used by the cluster watcher. We request
   * `info` because `ping` is a POST and would count as a write. Before Proxmox VE 9, this needs the `VM.Monitor`
   * privilege.
   */
  pingAgent: (guest: GuestRef, options?: CallOptions) =>
    read(AgentInfoReply, guestAt(api(options), guest).agent.info.$get()),
  /**
   * Returns the lowest free VMID or, if `vmid` is given, whether that one is free. Proxmox doesn't reserve the VMID, so
   * two callers can get the same one.
   */
  async nextId(vmid?: number, options?: CallOptions): Promise<{ vmid: number; free: boolean }> {
    try {
      return { vmid: await read(NextIdReply, api(options).cluster.nextid.$get({ vmid })), free: true }
    } catch (error) {
      // Proxmox reports a VMID that is in use as an invalid parameter. Rethrow other errors, which say nothing about
      // the VMID.
      const isTaken = error instanceof PveError && /already exists/.test(error.fields.vmid ?? '')
      if (vmid !== undefined && isTaken) return { vmid, free: false }
      throw error
    }
  },
})

type PowerAction = 'start' | 'stop' | 'shutdown' | 'reboot' | 'reset' | 'suspend' | 'resume'

export const guestWrites = ({ api }: Client) => ({
  createGuest: (node: string, kind: GuestRef['kind'], params: Params, options?: CallOptions) =>
    startTask(api(options).nodes.$(node)[kind].$post(params)),
  cloneGuest: (source: GuestRef, params: Params, options?: CallOptions) =>
    startTask(guestAt(api(options), source).clone.$post(params)),
  guestPower: (guest: GuestRef, action: PowerAction, params?: Params, options?: CallOptions) =>
    startTask(guestAt(api(options), guest).status[action].$post(params)),
  migrateGuest: (guest: GuestRef, params: Params, options?: CallOptions) =>
    startTask(guestAt(api(options), guest).migrate.$post(params)),
  updateGuest: (guest: GuestRef, params: Params, options?: CallOptions) =>
    send(guestAt(api(options), guest).config.$put(params)),
  /** Changes a pool's members. Only Proxmox VE 8.1 and later have this call, with nested pools and `allow-move`. */
  updatePool: (poolid: string, params: Params, options?: CallOptions) =>
    send(api(options).pools.$put({ poolid, ...params })),
  /** Like `updatePool`, for the versions before 8.1. */
  updatePoolByPath: (poolid: string, params: Params, options?: CallOptions) =>
    send(api(options).pools.$(poolid).$put(params)),
  /** Returns the resize task's UPID, or `null` for a VM before Proxmox VE 8, which resizes without a task. */
  resizeDisk: (guest: GuestRef, params: Params, options?: CallOptions) =>
    parseWritten(UpidReply.nullish(), guestAt(api(options), guest).resize.$put(params)),
  moveDisk: (guest: GuestRef, disk: string, params: Params, options?: CallOptions) =>
    startTask(
      guest.kind === 'lxc'
        ? containerAt(api(options), guest).move_volume.$post({ volume: disk, ...params })
        : guestAt(api(options), guest).move_disk.$post({ disk, ...params }),
    ),
  /** Returns the task's UPID, or `null` for a container, where Proxmox starts a task but doesn't return its ID. */
  convertToTemplate: (guest: GuestRef, options?: CallOptions) =>
    parseWritten(UpidReply.nullish(), guestAt(api(options), guest).template.$post()),
  createSnapshot: (guest: GuestRef, params: Params, options?: CallOptions) =>
    startTask(guestAt(api(options), guest).snapshot.$post(params)),
  /** Replaces the snapshot's entire description, which is where Quorum stores a temporary snapshot's expiry date. */
  describeSnapshot: (guest: GuestRef, name: string, description: string, options?: CallOptions) =>
    send(guestAt(api(options), guest).snapshot.$(name).config.$put({ description })),
  rollBack: (guest: GuestRef, name: string, params: Params, options?: CallOptions) =>
    startTask(guestAt(api(options), guest).snapshot.$(name).rollback.$post(params)),
  deleteSnapshot: (guest: GuestRef, name: string, options?: CallOptions) =>
    startTask(guestAt(api(options), guest).snapshot.$(name).$delete()),
  deleteGuest: (guest: GuestRef, params?: Params, options?: CallOptions) =>
    startTask(guestAt(api(options), guest).$delete(params)),
})
