/**
 * Schemas for Proxmox's answers about one node as a machine: hardware, disks, package repositories, clock and log.
 *
 * Proxmox leaves out what it does not know, and its fields differ between versions, so most have a default or a
 * fallback. For example, the kernel's release comes from `current-kernel` where that exists, and otherwise from the
 * text in `kversion`.
 */
import { z } from 'zod'
import { Flag, ListText, Num, omitUndefined, Text } from './parse.ts'

export interface HostStatus {
  /** As the kernel names them: `vmx`, `svm`, `hypervisor`. */
  flags: string[]
  sockets: number
  /** Physical cores. */
  cores: number
  /** Hardware threads. */
  cpus: number
  /** Bytes. */
  memory: number
  /** Bytes of the root file system. */
  rootTotal: number
  /** `x86_64`; absent before 8. */
  machine?: string
  kernel: string
  /** Seconds. */
  uptime: number
  /** `9.2.11`. */
  version: string
}

export const HostStatusReply: z.ZodType<HostStatus> = z
  .object({
    cpuinfo: z
      .object({
        flags: ListText,
        sockets: Num.default(1),
        cores: Num.default(1),
        cpus: Num.default(1),
      })
      .prefault({}),
    memory: z.object({ total: Num }),
    rootfs: z.object({ total: Num }),
    uptime: Num.default(0),
    kversion: Text.default(''),
    pveversion: Text.default(''),
    'current-kernel': z.object({ machine: Text.optional(), release: Text.optional() }).optional(),
  })
  .transform(({ cpuinfo, memory, rootfs, uptime, kversion, pveversion, 'current-kernel': kernel }) =>
    omitUndefined({
      ...cpuinfo,
      memory: memory.total,
      rootTotal: rootfs.total,
      uptime,
      machine: kernel?.machine,
      kernel: kernel?.release ?? kversion.split(' ')[1] ?? kversion,
      version: pveversion.split('/')[1] ?? pveversion,
    }),
  )

/** Proxmox reports 100 minus the percentage used, and NVMe counts up to 255 percent on a disk past its rated life. */
const lowestWearout = -155

/** `wearout` is the remaining life in percent, or a text such as `N/A`. */
function parseLifeLeftPercent(wearout: unknown): number | undefined {
  const isPlausible = typeof wearout === 'number' && wearout >= lowestWearout && wearout <= 100
  return isPlausible ? Math.max(0, wearout) : undefined
}

/** A disk or a partition. */
export const DisksReply = z.array(
  z
    .object({
      devpath: z.string(),
      /** Of a partition: `/dev/sda`. */
      parent: z.string().optional(),
      model: Text.default(''),
      serial: Text.default(''),
      type: z.string().default('unknown'),
      /** Bytes. */
      size: Num.default(0),
      /** `LVM`, `EFI`, `BIOS boot`, `ZFS`; absent if nothing is found on it. */
      used: Text.optional(),
      health: z.string().catch('UNKNOWN'),
      wearout: z.unknown().optional(),
      mounted: Flag,
      osdid: Num.default(-1),
      'osdid-list': z.array(Num).optional(),
    })
    .transform(({ wearout, mounted, osdid, 'osdid-list': osdIds = [osdid], ...disk }) =>
      omitUndefined({
        ...disk,
        isMounted: mounted,
        osdIds: osdIds.filter((id) => id >= 0),
        lifeLeft: parseLifeLeftPercent(wearout),
      }),
    ),
)

export const CardsReply = z.array(
  z
    .object({
      id: z.string(),
      /** -1 without an IOMMU. */ iommugroup: Num.default(-1),
      class: Text.default(''),
      device_name: Text.default(''),
    })
    .transform(({ id, iommugroup, class: kind, device_name }) =>
      omitUndefined({
        id,
        name: device_name,
        isNetwork: kind.startsWith('0x02'),
        iommuGroup: iommugroup < 0 ? undefined : iommugroup,
      }),
    ),
)

/** One of Proxmox's own repositories; `on` is absent if it is not configured at all. */
export const RepositoriesReply = z
  .object({ 'standard-repos': z.array(z.object({ handle: z.string(), status: Flag.optional() })).default([]) })
  .transform((reply) => reply['standard-repos'].map(({ handle, status }) => omitUndefined({ handle, on: status })))

const Repository = z.object({ URIs: z.array(z.string()), Enabled: Flag })

export const EnterpriseRepositoriesReply = z
  .object({ files: z.array(z.object({ path: z.string(), repositories: z.array(Repository) })) })
  .transform(({ files }) =>
    files.flatMap(({ path, repositories }) =>
      repositories.flatMap(({ URIs: [uri], Enabled }, index) =>
        Enabled && uri?.startsWith('https://enterprise.proxmox.com/') ? [{ path, index, uri }] : [],
      ),
    ),
  )

export const SubscriptionReply: z.ZodType<string> = z
  .object({ status: z.string().default('unknown') })
  .transform(({ status }) => status.toLowerCase())

export const UpdatesReply = z.array(
  z
    .object({ Package: z.string(), Version: Text.default(''), OldVersion: Text.optional(), Origin: Text.optional() })
    .transform((row) =>
      omitUndefined({ name: row.Package, from: row.OldVersion, to: row.Version, origin: row.Origin }),
    ),
)

export const HostsFileReply: z.ZodType<string> = z.object({ data: z.string() }).transform(({ data }) => data)

export const ServiceStateReply: z.ZodType<string> = z.object({ state: Text }).transform(({ state }) => state)

export const ServicesReply: z.ZodType<{ name: string; state: string }[]> = z.array(
  z
    .object({ service: Text, state: Text.default('unknown') })
    .transform(({ service, state }) => ({ name: service, state })),
)

export const NodeVersionReply: z.ZodType<string> = z.object({ version: Text }).transform(({ version }) => version)

export const TimeReply: z.ZodType<number> = z.object({ time: Num }).transform(({ time }) => time)

export interface NodeClock {
  nowSeconds: number
  /** `America/Bogota`. */
  timeZone: string
  /** How far the local time is ahead of UTC now. */
  offsetSeconds: number
}

export const ClockReply: z.ZodType<NodeClock> = z
  .object({ time: Num, localtime: Num, timezone: Text.default('') })
  .transform(({ time, localtime, timezone }) => ({
    nowSeconds: time,
    timeZone: timezone,
    offsetSeconds: localtime - time,
  }))

export interface SyslogPage {
  /** The node's local time, `2026-03-01 14:05:00`. */
  since: string
  until: string
  /** A systemd unit. */
  service?: string | undefined
  /** Counts from 0. */
  start: number
  /** At least 1: Proxmox takes 0 for 50. */
  limit: number
}

/** `total` counts the lines of all pages. */
export const SyslogReply: z.ZodType<{ lines: string[]; total: number }> = z
  .object({ lines: z.array(z.object({ t: Text.default('') })), total: Num.optional() })
  .transform(({ lines, total }) => ({ lines: lines.map(({ t }) => t), total: total ?? lines.length }))

export const NodeConfigReply: z.ZodType<string | undefined> = z
  .object({ wakeonlan: Text.optional() })
  .transform(({ wakeonlan }) => wakeonlan)
