/**
 * Schemas for the answers that the health checks read: SMART values of disks, ZFS and LVM pools, certificates, package
 * sources, replication, and the file systems inside a VM.
 *
 * The last come from the guest agent, a program inside the VM. Whoever controls the VM controls that answer, so its
 * size and numbers are limited.
 */
import { z } from 'zod'
import { Flag, Num, Text } from './parse.ts'

/** Firmware reports all sorts of things, so a value of another type is kept as text and spoils no other disk. */
const SmartValue = z.unknown().transform((value) => (typeof value === 'string' ? value : JSON.stringify(value)))

export type DiskHealth = z.output<typeof DiskHealthReply>[number]

export const DiskHealthReply = z.array(
  z.object({
    devpath: z.string(),
    serial: SmartValue.default('unknown'),
    /** `PASSED` or `OK`, `UNKNOWN`, or what smartctl says is wrong. */
    health: SmartValue.default('UNKNOWN'),
    /** The remaining life in percent, which is negative for a disk past its rated life, or `N/A`. */
    wearout: SmartValue.default('N/A'),
  }),
)

export const ZfsPoolsReply = z.array(z.object({ name: Text, health: Text.default('UNKNOWN') }))

/** A row of `zpool status`: the pool, a group of disks, a disk, or a heading such as `spares`, which has no state. */
const ZfsRow = z.object({
  name: Text,
  state: Text.optional(),
  read: Num.default(0),
  write: Num.default(0),
  cksum: Num.default(0),
  get children() {
    return z.array(ZfsRow).optional()
  },
})

export type ZfsRow = z.output<typeof ZfsRow>

const flattenRows = (rows: readonly ZfsRow[] = []): ZfsRow[] =>
  rows.flatMap((row) => [row, ...flattenRows(row.children)])

export type ZfsDetails = z.output<typeof ZfsDetailsReply>

/** `status` and `errors` are the paragraphs of `zpool status` with these names. */
export const ZfsDetailsReply = z
  .object({ status: Text.default(''), errors: Text.default(''), children: z.array(ZfsRow).optional() })
  .transform(({ status, errors, children }) => ({ status, errors, rows: flattenRows(children) }))

export const ThinPoolsReply = z.array(
  z
    .object({ vg: Text.optional(), lv: Text, metadata_size: Num.default(0), metadata_used: Num.default(0) })
    .transform(({ vg, lv, metadata_size, metadata_used }) => ({
      name: vg === undefined ? lv : `${vg}/${lv}`,
      metadataBytes: metadata_size,
      metadataUsedBytes: metadata_used,
    })),
)

export const CertificatesReply = z.array(
  z
    .object({ filename: z.string(), notafter: Num })
    .transform(({ filename, notafter }) => ({ filename, expiresAtSeconds: notafter })),
)

export const AuthorityFingerprintReply: z.ZodType<string | undefined> = z
  .array(z.object({ filename: z.string().optional(), fingerprint: z.string().optional() }))
  .transform((certificates) => certificates.find(({ filename }) => filename === 'pve-root-ca.pem')?.fingerprint)

/** `acme` can also name only the account. */
export const UsesAcmeReply: z.ZodType<boolean> = z
  .record(z.string(), z.unknown())
  .transform(
    (config) =>
      /\bdomains=/.test(String(config.acme)) || Object.keys(config).some((key) => key.startsWith('acmedomain')),
  )

export const AptSourcesReply = z
  .object({
    errors: z.array(z.object({ path: z.string(), error: z.string() })).default([]),
    files: z.array(z.object({ repositories: z.array(z.object({ URIs: z.array(z.string()), Enabled: Flag })) })),
  })
  .transform(({ errors, files }) => ({
    errors,
    enabledUris: files.flatMap(({ repositories }) =>
      repositories.flatMap(({ URIs, Enabled }) => (Enabled ? URIs : [])),
    ),
  }))

export type ReplicationRun = z.output<typeof ReplicationRunsReply>[number]

/** A time is 0 for what has not happened. */
export const ReplicationRunsReply = z.array(
  z
    .object({
      id: z.string(),
      target: Text.default('?'),
      disable: Flag,
      fail_count: Num.default(0),
      error: Text.default(''),
      last_sync: Num.default(0),
      last_try: Num.default(0),
      next_sync: Num.default(0),
      pid: Num.optional(),
    })
    .transform((row) => ({
      id: row.id,
      vmid: Number(row.id.split('-')[0]),
      target: row.target,
      isDisabled: row.disable,
      isRunning: row.pid !== undefined,
      hasFailed: row.fail_count > 0,
      error: row.error,
      lastSyncSeconds: row.last_sync,
      lastTrySeconds: row.last_try,
      nextSyncSeconds: row.next_sync,
    })),
)

/** Proxmox passes on whatever the guest has written, so every part of an agent's answer has a limit. */
const maxFileSystems = 1000
const AgentText = z.string().transform((text) => text.slice(0, 256))
const AgentBytes = z.number().min(0).max(Number.MAX_SAFE_INTEGER)

const AgentFileSystemRow = z
  .object({
    name: AgentText,
    mountpoint: AgentText,
    type: AgentText,
    'used-bytes': AgentBytes.optional(),
    'total-bytes': AgentBytes.optional(),
    disk: z.array(z.unknown()).default([]),
  })
  .transform((row) => ({
    device: row.name,
    mountPoint: row.mountpoint,
    type: row.type,
    usedBytes: row['used-bytes'] ?? 0,
    /** 0 if the agent reports no sizes. */
    totalBytes: row['used-bytes'] === undefined ? 0 : (row['total-bytes'] ?? 0),
    /** Its key in the VM's configuration, if it lies on one disk that shows it. */
    disk: row.disk.length === 1 ? findDiskKey(row.disk[0]) : undefined,
  }))

/** Linux reports a SCSI disk without a serial number of its own as `0QEMU_QEMU_HARDDISK_drive-scsi0`. */
function findDiskKey(address: unknown): string | undefined {
  const serial = z.object({ serial: AgentText }).safeParse(address).data?.serial ?? ''
  return /drive-(scsi\d{1,2})$/.exec(serial)?.[1]
}

export type AgentFileSystem = z.output<typeof AgentFileSystemRow>

export const AgentFileSystemsReply: z.ZodType<AgentFileSystem[]> = z
  .object({ result: z.array(z.unknown()).max(maxFileSystems).pipe(z.array(AgentFileSystemRow)) })
  .transform(({ result }) => result)
