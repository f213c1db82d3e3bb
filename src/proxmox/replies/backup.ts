import { z } from 'zod'
import { Flag, FlagOn, ListText, Num, Text } from './parse.ts'

/** The schedules by which Proxmox backs up guests. */
export const BackupJobsReply = z.array(
  z.object({
    id: Text,
    schedule: Text.default(''),
    storage: Text.default(''),
    comment: Text.default(''),
    enabled: FlagOn,
    all: Flag,
    pool: Text.optional(),
    vmid: Text.optional().pipe(ListText),
    exclude: Text.optional().pipe(ListText),
    /** Only the guests on this node. */
    node: Text.optional(),
    /** Seconds since the epoch. */
    'next-run': Num.optional(),
  }),
)

export const BackupConfigReply = z.string()

export const UtcOffsetReply = z
  .object({ time: Num, localtime: Num })
  .transform(({ time, localtime }) => localtime - time)
