/** The Proxmox API calls for guest backups (`vzdump`) and for the backup jobs that schedule them. */
import type { CallOptions } from '../http/call-options.ts'
import type { Params } from '../http/params.ts'
import { BackupConfigReply, BackupJobsReply, UtcOffsetReply } from '../replies/backup.ts'
import type { GuestRef } from '../replies/resources.ts'
import { type Client, send, startTask } from './api.ts'

export const backupReads = ({ api, read }: Client) => ({
  backupJobs: (options?: CallOptions) => read(BackupJobsReply, api(options).cluster.backup.$get()),
  /** Returns the text of the guest configuration inside a backup. Requires the same privileges as listing it. */
  backupConfig: (node: string, volid: string, options?: CallOptions) =>
    read(BackupConfigReply, api(options).nodes.$(node).vzdump.extractconfig.$get({ volume: volid })),
  /** Returns a node's UTC offset. We need it because backup file names contain the node's local time. */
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
