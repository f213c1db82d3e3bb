/**
 * The Proxmox API calls for the health checks and their fixes: disks, ZFS and LVM pools, certificates, package sources
 * and replication. Some use the same path as a call in another file, but parse different fields of the response.
 */
import type { CallOptions } from '../http/call-options.ts'
import {
  AgentFileSystemsReply,
  ApiFingerprintReply,
  AptSourcesReply,
  AuthorityFingerprintReply,
  CertificatesReply,
  DiskHealthReply,
  ReplicationRunsReply,
  ThinPoolsReply,
  UsesAcmeReply,
  ZfsDetailsReply,
  ZfsPoolsReply,
} from '../replies/health.ts'
import type { GuestRef } from '../replies/resources.ts'
import { type Client, guestAt, send, startTask } from './api.ts'

export const healthReads = ({ api, read }: Client) => ({
  /** Takes several seconds, because Proxmox queries each disk. */
  diskHealth: (node: string, options?: CallOptions) =>
    read(DiskHealthReply, api(options).nodes.$(node).disks.list.$get()),
  zfsPools: (node: string, options?: CallOptions) => read(ZfsPoolsReply, api(options).nodes.$(node).disks.zfs.$get()),
  zfsDetails: (node: string, pool: string, options?: CallOptions) =>
    read(ZfsDetailsReply, api(options).nodes.$(node).disks.zfs.$(pool).$get()),
  thinPools: (node: string, options?: CallOptions) =>
    read(ThinPoolsReply, api(options).nodes.$(node).disks.lvmthin.$get()),
  certificateDates: (node: string, options?: CallOptions) =>
    read(CertificatesReply, api(options).nodes.$(node).certificates.info.$get()),
  /** Returns the fingerprint of the CA that all nodes of a cluster share. Requires no privileges. */
  authorityFingerprint: (node: string, options?: CallOptions) =>
    read(AuthorityFingerprintReply, api(options).nodes.$(node).certificates.info.$get()),
  apiFingerprint: (node: string, options?: CallOptions) =>
    read(ApiFingerprintReply, api(options).nodes.$(node).certificates.info.$get()),
  /** Returns whether the node is set up to get its certificate from an ACME service, such as Let's Encrypt. */
  usesAcme: (node: string, options?: CallOptions) => read(UsesAcmeReply, api(options).nodes.$(node).config.$get()),
  aptSources: (node: string, options?: CallOptions) =>
    read(AptSourcesReply, api(options).nodes.$(node).apt.repositories.$get()),
  /** Returns the last and next run of each replication job for the guests on this node. */
  replicationRuns: (node: string, options?: CallOptions) =>
    read(ReplicationRunsReply, api(options).nodes.$(node).replication.$get()),
  /** Queries a VM's guest agent. Before Proxmox VE 9, this requires `VM.Monitor`. */
  guestFileSystems: (guest: GuestRef, options?: CallOptions) =>
    read(AgentFileSystemsReply, guestAt(api(options), guest).agent['get-fsinfo'].$get()),
})

export const healthWrites = ({ api }: Client) => ({
  /** Renews the ACME certificate. Without `force`, Proxmox would only do so in the last 30 days before it expires. */
  renewCertificate: (node: string, options?: CallOptions) =>
    startTask(api(options).nodes.$(node).certificates.acme.certificate.$put({ force: true })),
  /** Enables a replication job by deleting its `disable` setting. */
  enableReplication: (id: string, options?: CallOptions) =>
    send(api(options).cluster.replication.$(id).$put({ delete: 'disable' })),
  /** Schedules a replication job to run now. This starts no task. The node's scheduler runs it within a minute. */
  scheduleReplication: (node: string, id: string, options?: CallOptions) =>
    send(api(options).nodes.$(node).replication.$(id).schedule_now.$post()),
})
