/**
 * Schemas for Proxmox's responses about individual guests: state, configuration, pending changes, snapshots and IP
 * addresses.
 *
 * The schemas hide Proxmox's quirks from callers. For example, Proxmox reports a paused VM as `status: running` with
 * `qmpstatus: paused` (QEMU's own state), and we return `paused`.
 */
import { z } from 'zod'
import { Flag, Num, omitUndefined, Text } from './parse.ts'

type CommonStatus = 'running' | 'stopped' | 'paused' | 'suspended' | 'prelaunch' | 'io-error' | 'unknown'

/**
 * A guest's status. QEMU has more states than the common ones, and we keep their names so that chat cards can show
 * them. `judgeGuest` decides what each one means.
 */
export type GuestStatus = CommonStatus | (string & z.$brand<'OtherStatus'>)

export const GuestStatus = z
  .string()
  .regex(/^[\w-]{1,40}$/)
  .catch('unknown') as z.ZodType<GuestStatus>

/** The result of `GET …/config`, with Proxmox's own keys. `digest` is sent back when changing the configuration. */
export type GuestConfig = Record<string, string> & { digest?: string }

/** Converts every value to a string. A container's raw `lxc` key is a list of pairs, which becomes JSON. */
export const GuestConfigReply: z.ZodType<GuestConfig> = z
  .record(z.string(), z.unknown())
  .transform((config) =>
    Object.fromEntries(
      Object.entries(config).map(([key, value]) => [
        key,
        typeof value === 'object' ? JSON.stringify(value) : String(value),
      ]),
    ),
  )

export interface GuestState {
  status: GuestStatus
  /** In seconds. */
  uptime: number
  name: string
  lock?: string
  haManaged: boolean
  /** The bytes transferred since the process started. A VM's disk reads are 0 unless QEMU has responded. */
  counters?: { diskread: number; netin: number; netout: number }
  /** The machine type with which a VM is running, such as `pc-q35-9.2+pve1`. */
  machine?: string
}

/** Returns a VM's actual status. Proxmox reports any VM that has a process as `running`, so prefer `qmpstatus`. */
const refineStatus = (status: GuestStatus, qmpstatus: string): GuestStatus =>
  status === 'running' && qmpstatus !== '' ? GuestStatus.parse(qmpstatus) : status

export const GuestStateReply: z.ZodType<GuestState> = z
  .object({
    status: GuestStatus,
    qmpstatus: z.string().default(''),
    uptime: Num.default(0),
    name: Text.default(''),
    lock: z.string().optional(),
    ha: z.object({ managed: Flag }).optional(),
    diskread: Num.default(0),
    netin: Num.optional(),
    netout: Num.default(0),
    'running-machine': z.string().optional(),
  })
  .transform(({ status, qmpstatus, ha, diskread, netin, netout, 'running-machine': machine, ...row }) =>
    omitUndefined({
      ...row,
      status: refineStatus(status, qmpstatus),
      haManaged: ha?.managed ?? false,
      counters: netin === undefined ? undefined : { diskread, netin, netout },
      machine,
    }),
  )

export const NodeGuestsReply = z.array(
  z.object({
    vmid: Num,
    name: Text.default(''),
    status: GuestStatus,
    uptime: Num.default(0),
    lock: z.string().optional(),
  }),
)

export const NodeVmStatesReply = z.array(
  NodeGuestsReply.element
    .extend({ qmpstatus: z.string().default('') })
    .transform(({ qmpstatus, ...row }) => ({ ...row, status: refineStatus(row.status, qmpstatus) })),
)

/** A configuration change that won't take effect until the running guest is next started. */
export interface PendingChange {
  key: string
  /** The current value, or `undefined` if the setting isn't set. */
  now?: string
  /** The new value, or `undefined` if the setting will be removed. */
  next?: string
}

const Setting = z.unknown().transform(String).optional()

/** A guest's pending changes. Proxmox also lists the unchanged settings, so we filter those out. */
export const PendingReply: z.ZodType<PendingChange[]> = z
  .array(z.object({ key: z.string(), value: Setting, pending: Setting, delete: Num.optional() }))
  .transform((rows) =>
    rows
      // `pending` is the new value, and a positive `delete` means that the setting will be removed.
      .filter((row) => row.pending !== undefined || (row.delete ?? 0) > 0)
      .map(({ key, value, pending }) => omitUndefined({ key, now: value, next: pending })),
  )

export interface GuestSnapshot {
  name: string
  description: string
  /** In seconds since the epoch. */
  takenAt: number
  hasMemory: boolean
  /** Whether the guest's current state is based on this snapshot. */
  isCurrent: boolean
}

/** A guest's snapshots, oldest first. Drops the pseudo-snapshot `current`, which stands for the present state. */
export const SnapshotsReply: z.ZodType<GuestSnapshot[]> = z
  .array(
    z.object({
      name: Text,
      description: Text.default(''),
      snaptime: Num.default(0),
      vmstate: Flag,
      parent: Text.optional(),
    }),
  )
  .transform((rows) => {
    const current = rows.find(({ name }) => name === 'current')
    const parentByName = new Map(rows.map(({ name, parent }) => [name, parent]))
    const getDepth = (name: string): number => countAncestors(name, parentByName)
    return rows
      .filter((row) => row !== current)
      .sort((a, b) => a.snaptime - b.snaptime || getDepth(a.name) - getDepth(b.name))
      .map(({ name, description, snaptime, vmstate }) => ({
        name,
        description: description.trim(),
        takenAt: snaptime,
        hasMemory: vmstate,
        isCurrent: name === current?.parent,
      }))
  })

/** Counts a snapshot's ancestors. If two snapshots were taken in the same second, the older one has fewer. */
function countAncestors(name: string, parentByName: ReadonlyMap<string, string | undefined>): number {
  const ancestors = new Set<string>()
  for (
    let ancestor = parentByName.get(name);
    ancestor !== undefined && !ancestors.has(ancestor);
    ancestor = parentByName.get(ancestor)
  ) {
    ancestors.add(ancestor)
  }
  return ancestors.size
}

export const FeatureReply: z.ZodType<boolean> = z.object({ hasFeature: Flag }).transform(({ hasFeature }) => hasFeature)

/** Removes empty, loopback and link-local addresses, and sorts IPv4 before IPv6. */
const selectReachable = (addresses: string[]): string[] =>
  addresses
    .filter((address) => !/^(?:$|127\.|169\.254\.|::1$|fe80:)/i.test(address))
    .sort((a, b) => Number(a.includes(':')) - Number(b.includes(':')))

const AgentInterface = z.object({ 'ip-addresses': z.array(z.object({ 'ip-address': Text.default('') })).default([]) })

export const AgentAddressesReply: z.ZodType<string[]> = z
  .object({ result: z.array(AgentInterface).catch([]) })
  .transform(({ result }) =>
    selectReachable(result.flatMap((entry) => entry['ip-addresses']).map((entry) => entry['ip-address'])),
  )

export const ContainerAddressesReply: z.ZodType<string[]> = z
  .array(z.object({ inet: Text.default(''), inet6: Text.default('') }))
  .nullish()
  .transform((rows) =>
    selectReachable((rows ?? []).flatMap(({ inet, inet6 }) => [inet, inet6]).map((cidr) => cidr.split('/')[0]!)),
  )
