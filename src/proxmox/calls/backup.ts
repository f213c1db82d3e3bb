/** The calls for backups of guests, which Proxmox calls `vzdump`, and for the jobs that schedule them. */
import type { CallOptions } from '../http/call-options.ts'
import type { Params } from '../http/params.ts'
import { BackupConfigReply, BackupJobsReply, UtcOffsetReply } from '../replies/backup.ts'
import type { GuestRef } from '../replies/resources.ts'
import { type Client, send, startTask } from './api.ts'

export const backupReads = ({ api, read }: Client) => ({
  backupJobs: (options?: CallOptions) => read(BackupJobsReply, api(options).cluster.backup.$get()),
  /** The text of the configuration file in a backup. It needs the same privileges as seeing the backup. */
  backupConfig: (node: string, volid: string, options?: CallOptions) =>
    read(BackupConfigReply, api(options).nodes.$(node).vzdump.extractconfig.$get({ volume: volid })),
  /** The names of backup files have the local time of their node. */
  utcOffsetSeconds: (node: string, options?: CallOptions) =>
    read(UtcOffsetReply, api(options).nodes.$(node).time.$get()),
})

export const backupWrites = ({ api }: Client) => ({
  backUp: ({ node, vmid }: GuestRef, params: Params, options?: CallOptions) =>
    startTask(
      api(options)
        .nodes.$(node)
        .vzdump.$post({ vmid, ...params }),
    ),
  createBackupJob: (params: Params, options?: CallOptions) => send(api(options).cluster.backup.$post(params)),
  deleteBackupJob: (id: string, options?: CallOptions) => send(api(options).cluster.backup.$(id).$delete()),
})
