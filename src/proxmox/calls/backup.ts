import { type Client, send, startTask } from '../api.ts'
import type { CallOptions, GuestRef, Params } from '../port.ts'
import { BackupJobsReply } from '../replies/backup.ts'

export const backupReads = ({ api, read }: Client) => ({
  backupJobs: (o?: CallOptions) => read(BackupJobsReply, api(o).cluster.backup.$get()),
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
