/**
 * The Proxmox client's methods for guests: VMs (`qemu` in Proxmox's paths) and containers (`lxc`). Commands get only
 * `guestReads`; workers get `guestWrites` too. Each method makes one call, and hides where the two kinds differ.
 *
 * Properties spell the path: `guestAt(api(), guest).snapshot.$(name).$delete()` sends
 * `DELETE /nodes/NODE/KIND/VMID/snapshot/NAME`. The helper around a call says what comes back:
 * - `read` and `parseWritten`: the answer, validated by a schema. An invalid answer to a write throws `OutcomeUnknown`,
 *   since the change may have been made and must not be sent again blindly.
 * - `send`: nothing, as Proxmox has made the change at once.
 * - `startTask`: the id (UPID) of a task that can still fail. Starting a running VM is accepted, and its task fails.
 */
import { z } from 'zod'
import { PveError } from '../errors/errors.ts'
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

/** `guestAt` has the type of a VM's paths, which lacks those that only containers have. */
const containerAt = (api: Api, { node, vmid }: GuestRef) => api.nodes.$(node).lxc.$(vmid)

export const guestReads = ({ api, read }: Client) => ({
  /** The VMs or containers of one node. A new guest has its name here at once, while the cluster's list lags. */
  nodeGuests: (node: string, kind: GuestRef['kind'], options?: CallOptions) =>
    read(NodeGuestsReply, api(options).nodes.$(node)[kind].$get()),
  /** Like `nodeGuests`, plus QEMU's state, such as `paused`. With `full` the node asks each VM, waiting up to 3 s. */
  nodeVmStates: (node: string, options?: CallOptions) =>
    read(NodeVmStatesReply, api(options).nodes.$(node).qemu.$get({ full: true })),
  guestConfig: (guest: GuestRef, options?: CallOptions) =>
    read(GuestConfigReply, guestAt(api(options), guest).config.$get()),
  guestState: (guest: GuestRef, options?: CallOptions) =>
    read(GuestStateReply, guestAt(api(options), guest).status.current.$get()),
  /** The settings that take effect with the next start. */
  pendingChanges: (guest: GuestRef, options?: CallOptions) =>
    read(PendingReply, guestAt(api(options), guest).pending.$get()),
  /** Oldest first. */
  snapshots: (guest: GuestRef, options?: CallOptions) =>
    read(SnapshotsReply, guestAt(api(options), guest).snapshot.$get()),
  snapshotConfig: (guest: GuestRef, name: string, options?: CallOptions) =>
    read(GuestConfigReply, guestAt(api(options), guest).snapshot.$(name).config.$get()),
  /** Whether the storages of all its disks support snapshots. */
  canSnapshot: (guest: GuestRef, options?: CallOptions) =>
    read(FeatureReply, guestAt(api(options), guest).feature.$get({ feature: 'snapshot' })),
  /** A VM is asked through its guest agent. If the agent is not running, Proxmox refuses after 3 s. */
  guestAddresses: (guest: GuestRef, options?: CallOptions) =>
    guest.kind === 'lxc'
      ? read(ContainerAddressesReply, containerAt(api(options), guest).interfaces.$get())
      : read(AgentAddressesReply, guestAt(api(options), guest).agent['network-get-interfaces'].$get()),
  /**
   * Lets the watcher check that the guest agent of a VM answers, and otherwise fails after 3 s. It asks for `info`, because
   * `ping` is a POST and would count as a change. Before Proxmox VE 9 this needs `VM.Monitor`.
   */
  pingAgent: (guest: GuestRef, options?: CallOptions) =>
    read(AgentInfoReply, guestAt(api(options), guest).agent.info.$get()),
  /** The lowest free VMID, or whether the given one is free. Proxmox reserves nothing, so two callers can get the same. */
  async nextId(vmid?: number, options?: CallOptions): Promise<{ vmid: number; free: boolean }> {
    try {
      return { vmid: await read(NextIdReply, api(options).cluster.nextid.$get({ vmid })), free: true }
    } catch (error) {
      // Proxmox reports a VMID that is in use as an invalid parameter. Any other failure says nothing about the VMID.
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
  /** Returns a UPID, or null for a VM before Proxmox VE 8, which resizes without a task. */
  resizeDisk: (guest: GuestRef, params: Params, options?: CallOptions) =>
    parseWritten(UpidReply.nullish(), guestAt(api(options), guest).resize.$put(params)),
  moveDisk: (guest: GuestRef, disk: string, params: Params, options?: CallOptions) =>
    startTask(
      guest.kind === 'lxc'
        ? containerAt(api(options), guest).move_volume.$post({ volume: disk, ...params })
        : guestAt(api(options), guest).move_disk.$post({ disk, ...params }),
    ),
  /** Returns a UPID, or null for a container: Proxmox starts a task for it too, but does not return the id. */
  convertToTemplate: (guest: GuestRef, options?: CallOptions) =>
    parseWritten(UpidReply.nullish(), guestAt(api(options), guest).template.$post()),
  createSnapshot: (guest: GuestRef, params: Params, options?: CallOptions) =>
    startTask(guestAt(api(options), guest).snapshot.$post(params)),
  /** Replaces the whole description, in which Quorum keeps the expiry date of a temporary snapshot. */
  describeSnapshot: (guest: GuestRef, name: string, description: string, options?: CallOptions) =>
    send(guestAt(api(options), guest).snapshot.$(name).config.$put({ description })),
  rollBack: (guest: GuestRef, name: string, params: Params, options?: CallOptions) =>
    startTask(guestAt(api(options), guest).snapshot.$(name).rollback.$post(params)),
  deleteSnapshot: (guest: GuestRef, name: string, options?: CallOptions) =>
    startTask(guestAt(api(options), guest).snapshot.$(name).$delete()),
  deleteGuest: (guest: GuestRef, params?: Params, options?: CallOptions) =>
    startTask(guestAt(api(options), guest).$delete(params)),
})
