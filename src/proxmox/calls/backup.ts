import { type Client, send, startTask } from '../api.ts'
import type { CallOptions, GuestRef, Params } from '../port.ts'
import { BackupConfigReply, BackupJobsReply, UtcOffsetReply } from '../replies/backup.ts'

export const backupReads = ({ api, read }: Client) => ({
  backupJobs: (o?: CallOptions) => read(BackupJobsReply, api(o).cluster.backup.$get()),
  /** The text of the configuration file in a backup. It needs the same privileges as seeing the backup. */
  backupConfig: (node: string, volid: string, o?: CallOptions) =>
    read(BackupConfigReply, api(o).nodes.$(node).vzdump.extractconfig.$get({ volume: volid })),
  /** The names of backup files have the local time of their node. */
  utcOffsetSeconds: (node: string, o?: CallOptions) => read(UtcOffsetReply, api(o).nodes.$(node).time.$get()),
})

export const backupWrites = ({ api }: Client) => ({
  backUp: ({ node, vmid }: GuestRef, params: Params, o?: CallOptions) =>
    startTask(
      api(o)
        .nodes.$(node)
        .vzdump.$post({ vmid, ...params }),
    ),
  createBackupJob: (params: Params, o?: CallOptions) => send(api(o).cluster.backup.$post(params)),
  deleteBackupJob: (id: string, o?: CallOptions) => send(api(o).cluster.backup.$(id).$delete()),
})
