/** Schemas for the responses of the backup calls in `calls/backup.ts`. */
import { z } from 'zod'
import { Flag, FlagOn, ListText, Num, Text } from './parse.ts'

/** The scheduled backup jobs that are configured in Proxmox. */
export const BackupJobsReply = z.array(
  z.object({
    id: Text,
    schedule: Text.default(''),
    storage: Text.default(''),
    comment: Text.default(''),
    enabled: FlagOn,
    /** A job covers all guests except those in `exclude`, or else the guests in `pool`, or those listed in `vmid`. */
    all: Flag,
    pool: Text.optional(),
    vmid: Text.optional().pipe(ListText),
    exclude: Text.optional().pipe(ListText),
    /** If set, the job only backs up the guests on this node. */
    node: Text.optional(),
    /** The time of the next run, in seconds since the epoch. */
    'next-run': Num.optional(),
  }),
)

/** The text of the guest's configuration file, as stored in a backup. */
export const BackupConfigReply = z.string()

/** How far a node's local time is ahead of UTC, in seconds. */
export const UtcOffsetReply = z
  .object({ time: Num, localtime: Num })
  .transform(({ time, localtime }) => localtime - time)
