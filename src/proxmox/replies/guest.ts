/**
 * Schemas for Proxmox's answers about single guests (VMs and containers): state, configuration, pending changes,
 * snapshots and addresses.
 *
 * They remove Proxmox's quirks, so that callers need not know them. For example, a paused VM arrives as
 * `status: running` with `qmpstatus: paused`, which is QEMU's own state, and leaves here as `paused`.
 */
import { z } from 'zod'
import { Flag, Num, omitUndefined, Text } from './parse.ts'

type CommonStatus = 'running' | 'stopped' | 'paused' | 'suspended' | 'prelaunch' | 'io-error' | 'unknown'

/** QEMU has more states than the common ones. Their words are kept, so that cards can show them; `judgeGuest` says what each means. */
export type GuestStatus = CommonStatus | (string & z.$brand<'OtherStatus'>)

export const GuestStatus = z
  .string()
  .regex(/^[\w-]{1,40}$/)
  .catch('unknown') as z.ZodType<GuestStatus>

/** `GET …/config`: Proxmox's own keys; `digest` goes back with a change. */
export type GuestConfig = Record<string, string> & { digest?: string }

/** An LXC's raw `lxc` key is a list of pairs; everything else is plain. */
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
  /** Seconds. */
  uptime: number
  name: string
  lock?: string
  haManaged: boolean
}

/** Proxmox calls each VM with a process `running`; whether it works shows in `qmpstatus`. */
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
  })
  .transform(({ status, qmpstatus, ha, ...row }) =>
    omitUndefined({
      ...row,
      status: refineStatus(status, qmpstatus),
      haManaged: ha?.managed ?? false,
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

/** A setting that a running guest does not have yet: it takes effect with the next start. */
export interface PendingChange {
  key: string
  /** The current value; absent: not set. */
  now?: string
  /** The new value; absent: removed. */
  next?: string
}

const Setting = z.unknown().transform(String).optional()

/** Proxmox also lists the settings that are not pending. */
export const PendingReply: z.ZodType<PendingChange[]> = z
  .array(z.object({ key: z.string(), value: Setting, pending: Setting, delete: Num.optional() }))
  .transform((rows) =>
    rows
      .filter((row) => row.pending !== undefined || (row.delete ?? 0) > 0)
      .map(({ key, value, pending }) => omitUndefined({ key, now: value, next: pending })),
  )

export interface GuestSnapshot {
  name: string
  description: string
  /** Seconds since the epoch. */
  takenAt: number
  hasMemory: boolean
  /** The present state of the guest is based on it. */
  isCurrent: boolean
}

/** Proxmox lists the present state as a snapshot with the name `current`. */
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

/** Of two snapshots from the same second, the one with fewer ancestors is the older. */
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

/** Without loopback and link-local addresses, IPv4 first. */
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
