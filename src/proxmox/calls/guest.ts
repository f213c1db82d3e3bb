import { type Api, type Client, guestAt, parseWritten, send, startTask } from '../api.ts'
import { PveError } from '../errors.ts'
import type { CallOptions, GuestRef, Params } from '../port.ts'
import {
  AgentAddressesReply,
  ContainerAddressesReply,
  FeatureReply,
  GuestConfigReply,
  GuestStateReply,
  NodeGuestsReply,
  PendingReply,
  SnapshotsReply,
  UsageReply,
} from '../replies/guest.ts'
import { MigrationCheckReply } from '../replies/host.ts'
import { NextIdReply } from '../replies/resources.ts'
import { UpidReply } from '../replies/task.ts'

const containerAt = (api: Api, { node, vmid }: GuestRef) => api.nodes.$(node).lxc.$(vmid)

export const guestReads = ({ api, read }: Client) => ({
  /** The VMs or containers of one node. Unlike `resources`, it has the name of a new guest at once. */
  nodeGuests: (node: string, kind: GuestRef['kind'], o?: CallOptions) =>
    read(NodeGuestsReply, api(o).nodes.$(node)[kind].$get()),
  guestConfig: (guest: GuestRef, o?: CallOptions) => read(GuestConfigReply, guestAt(api(o), guest).config.$get()),
  guestState: (guest: GuestRef, o?: CallOptions) => read(GuestStateReply, guestAt(api(o), guest).status.current.$get()),
  /** The settings that take effect with the next start. */
  pendingChanges: (guest: GuestRef, o?: CallOptions) => read(PendingReply, guestAt(api(o), guest).pending.$get()),
  /** Only for VMs: Proxmox has no such call for containers. */
  migrationCheck: (guest: GuestRef, target: string, o?: CallOptions) =>
    read(MigrationCheckReply, guestAt(api(o), guest).migrate.$get({ target })),
  /** Oldest first. */
  snapshots: (guest: GuestRef, o?: CallOptions) => read(SnapshotsReply, guestAt(api(o), guest).snapshot.$get()),
  snapshotConfig: (guest: GuestRef, name: string, o?: CallOptions) =>
    read(GuestConfigReply, guestAt(api(o), guest).snapshot.$(name).config.$get()),
  /** Whether the storages of all its disks support snapshots. */
  canSnapshot: (guest: GuestRef, o?: CallOptions) =>
    read(FeatureReply, guestAt(api(o), guest).feature.$get({ feature: 'snapshot' })),
  /** The last 24 hours. */
  guestUsage: (guest: GuestRef, o?: CallOptions) =>
    read(UsageReply, guestAt(api(o), guest).rrddata.$get({ timeframe: 'day' })),
  /** A VM is asked through its guest agent. If that does not run, Proxmox refuses after 3 s. */
  guestAddresses: (guest: GuestRef, o?: CallOptions) =>
    guest.kind === 'lxc'
      ? read(ContainerAddressesReply, containerAt(api(o), guest).interfaces.$get())
      : read(AgentAddressesReply, guestAt(api(o), guest).agent['network-get-interfaces'].$get()),
  /** The lowest free VMID, or whether the given one is free. It is not reserved. */
  async nextId(vmid?: number, o?: CallOptions): Promise<{ vmid: number; free: boolean }> {
    try {
      return { vmid: await read(NextIdReply, api(o).cluster.nextid.$get({ vmid })), free: true }
    } catch (error) {
      const isTaken = error instanceof PveError && /already exists/.test(error.fields.vmid ?? '')
      if (vmid !== undefined && isTaken) return { vmid, free: false }
      throw error
    }
  },
})

type PowerAction = 'start' | 'stop' | 'shutdown' | 'reboot' | 'reset' | 'suspend' | 'resume'

export const guestWrites = ({ api }: Client) => ({
  createGuest: (node: string, kind: GuestRef['kind'], params: Params, o?: CallOptions) =>
    startTask(api(o).nodes.$(node)[kind].$post(params)),
  cloneGuest: (source: GuestRef, params: Params, o?: CallOptions) =>
    startTask(guestAt(api(o), source).clone.$post(params)),
  guestPower: (guest: GuestRef, action: PowerAction, params?: Params, o?: CallOptions) =>
    startTask(guestAt(api(o), guest).status[action].$post(params)),
  migrateGuest: (guest: GuestRef, params: Params, o?: CallOptions) =>
    startTask(guestAt(api(o), guest).migrate.$post(params)),
  updateGuest: (guest: GuestRef, params: Params, o?: CallOptions) => send(guestAt(api(o), guest).config.$put(params)),
  /** Null for a VM before Proxmox VE 8, which resizes without a task. */
  resizeDisk: (guest: GuestRef, params: Params, o?: CallOptions) =>
    parseWritten(UpidReply.nullish(), guestAt(api(o), guest).resize.$put(params)),
  moveDisk: (guest: GuestRef, disk: string, params: Params, o?: CallOptions) =>
    startTask(
      guest.kind === 'lxc'
        ? containerAt(api(o), guest).move_volume.$post({ volume: disk, ...params })
        : guestAt(api(o), guest).move_disk.$post({ disk, ...params }),
    ),
  /** Starts a task. For a container Proxmox does not say which, so the result is null. */
  convertToTemplate: (guest: GuestRef, o?: CallOptions) =>
    parseWritten(UpidReply.nullish(), guestAt(api(o), guest).template.$post()),
  createSnapshot: (guest: GuestRef, params: Params, o?: CallOptions) =>
    startTask(guestAt(api(o), guest).snapshot.$post(params)),
  describeSnapshot: (guest: GuestRef, name: string, description: string, o?: CallOptions) =>
    send(guestAt(api(o), guest).snapshot.$(name).config.$put({ description })),
  rollBack: (guest: GuestRef, name: string, params: Params, o?: CallOptions) =>
    startTask(guestAt(api(o), guest).snapshot.$(name).rollback.$post(params)),
  deleteSnapshot: (guest: GuestRef, name: string, o?: CallOptions) =>
    startTask(guestAt(api(o), guest).snapshot.$(name).$delete()),
  deleteGuest: (guest: GuestRef, params?: Params, o?: CallOptions) => startTask(guestAt(api(o), guest).$delete(params)),
})
