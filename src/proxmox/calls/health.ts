import { type Client, send, startTask } from '../api.ts'
import type { CallOptions } from '../port.ts'
import {
  AptSourcesReply,
  CertificatesReply,
  DiskHealthReply,
  ReplicationRunsReply,
  ThinPoolsReply,
  UsesAcmeReply,
  ZfsDetailsReply,
  ZfsPoolsReply,
} from '../replies/health.ts'

export const healthReads = ({ api, read }: Client) => ({
  /** Proxmox asks each disk, which takes seconds. */
  diskHealth: (node: string, o?: CallOptions) => read(DiskHealthReply, api(o).nodes.$(node).disks.list.$get()),
  zfsPools: (node: string, o?: CallOptions) => read(ZfsPoolsReply, api(o).nodes.$(node).disks.zfs.$get()),
  zfsDetails: (node: string, pool: string, o?: CallOptions) =>
    read(ZfsDetailsReply, api(o).nodes.$(node).disks.zfs.$(pool).$get()),
  thinPools: (node: string, o?: CallOptions) => read(ThinPoolsReply, api(o).nodes.$(node).disks.lvmthin.$get()),
  certificateDates: (node: string, o?: CallOptions) =>
    read(CertificatesReply, api(o).nodes.$(node).certificates.info.$get()),
  usesAcme: (node: string, o?: CallOptions) => read(UsesAcmeReply, api(o).nodes.$(node).config.$get()),
  aptSources: (node: string, o?: CallOptions) => read(AptSourcesReply, api(o).nodes.$(node).apt.repositories.$get()),
  /** The last and the next run of each replication job whose guest is on this node. */
  replicationRuns: (node: string, o?: CallOptions) =>
    read(ReplicationRunsReply, api(o).nodes.$(node).replication.$get()),
})

export const healthWrites = ({ api }: Client) => ({
  /** Without `force`, Proxmox renews only in the last 30 days. */
  renewCertificate: (node: string, o?: CallOptions) =>
    startTask(api(o).nodes.$(node).certificates.acme.certificate.$put({ force: true })),
  enableReplication: (id: string, o?: CallOptions) =>
    send(api(o).cluster.replication.$(id).$put({ delete: 'disable' })),
  /** This starts no task: the scheduler of the node runs the job within a minute. */
  scheduleReplication: (node: string, id: string, o?: CallOptions) =>
    send(api(o).nodes.$(node).replication.$(id).schedule_now.$post()),
})
