/**
 * Schemas for the responses that the health checks use: SMART values of disks, ZFS and LVM pools, certificates, package
 * sources, replication, and the file systems inside a VM.
 *
 * The file systems are reported by the guest agent, which runs inside the VM. Whoever controls the VM also controls
 * that response, so we limit its size and the numbers in it.
 */
import { z } from 'zod'
import { Flag, Num, Text } from './parse.ts'

/** A SMART value as a string. Firmware can report any type, and one odd value must not fail the whole disk list. */
const SmartValue = z.unknown().transform((value) => (typeof value === 'string' ? value : JSON.stringify(value)))

export type DiskHealth = z.output<typeof DiskHealthReply>[number]

export const DiskHealthReply = z.array(
  z.object({
    devpath: z.string(),
    serial: SmartValue.default('unknown'),
    /** `PASSED`, `OK`, `UNKNOWN`, or the problem that `smartctl` reports. */
    health: SmartValue.default('UNKNOWN'),
    /** The remaining life in percent, or `N/A`. Negative if the disk is past its rated life. */
    wearout: SmartValue.default('N/A'),
  }),
)

export const ZfsPoolsReply = z.array(z.object({ name: Text, health: Text.default('UNKNOWN') }))

/** A row of `zpool status`: the pool, a group of disks, a disk, or a heading such as `spares`, which has no state. */
const ZfsRow = z.object({
  name: Text,
  state: Text.optional(),
  // The numbers of read, write and checksum errors.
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

/** A ZFS pool's details. `status` and `errors` are the paragraphs with those names in `zpool status`. */
export const ZfsDetailsReply = z
  .object({ status: Text.default(''), errors: Text.default(''), children: z.array(ZfsRow).optional() })
  .transform(({ status, errors, children }) => ({ status, errors, rows: flattenRows(children) }))

/** A node's LVM thin pools, named `VOLUME_GROUP/VOLUME`, with the usage of their metadata area. */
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

/** Returns a schema for the fingerprint of the first of these certificate files that a node has, if any. */
const fingerprintOf = (...filenames: string[]): z.ZodType<string | undefined> =>
  z
    .array(z.object({ filename: z.string().optional(), fingerprint: z.string().optional() }))
    .transform(
      (certificates) =>
        filenames.flatMap((name) => certificates.filter(({ filename }) => filename === name))[0]?.fingerprint,
    )

/** The fingerprint of the cluster's root CA certificate, or `undefined` if it isn't listed. */
export const AuthorityFingerprintReply = fingerprintOf('pve-root-ca.pem')

/** The fingerprint of the certificate that a node's API presents: a custom one, or else the one from its cluster. */
export const ApiFingerprintReply = fingerprintOf('pveproxy-ssl.pem', 'pve-ssl.pem')

/** Whether a node's configuration has any ACME domains. The `acme` key alone may only specify an account. */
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

/** The run status of a node's replication jobs. A time of 0 means that the event hasn't happened yet. */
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

/** Proxmox forwards whatever the guest agent sends, so we limit every part of the response. */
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
    /** The disk's key in the VM's configuration, if the file system is on a single disk that we can identify. */
    disk: row.disk.length === 1 ? findDiskKey(row.disk[0]) : undefined,
  }))

/**
 * Returns a disk's configuration key, such as `scsi0`, from its serial number. Linux reports a SCSI disk without a
 * custom serial number as `0QEMU_QEMU_HARDDISK_drive-scsi0`.
 */
function findDiskKey(address: unknown): string | undefined {
  const serial = z.object({ serial: AgentText }).safeParse(address).data?.serial ?? ''
  return /drive-(scsi\d{1,2})$/.exec(serial)?.[1]
}

export type AgentFileSystem = z.output<typeof AgentFileSystemRow>

export const AgentFileSystemsReply: z.ZodType<AgentFileSystem[]> = z
  .object({ result: z.array(z.unknown()).max(maxFileSystems).pipe(z.array(AgentFileSystemRow)) })
  .transform(({ result }) => result)
