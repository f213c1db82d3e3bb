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
    /** The remaining life in percent, or `N/A`. */
    wearout: SmartValue.default('N/A'),
  }),
)

export const ZfsPoolsReply = z.array(z.object({ name: Text, health: Text.default('UNKNOWN') }))

export const CertificatesReply = z.array(
  z
    .object({ filename: z.string(), notafter: Num })
    .transform(({ filename, notafter }) => ({ filename, expiresAtSeconds: notafter })),
)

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
