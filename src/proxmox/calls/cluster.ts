/**
 * The calls about the cluster as a whole: its resources, options, membership and replication.
 *
 * Corosync is the service that keeps the membership. Each node has votes, and the cluster accepts changes only with a
 * majority of them; a QDevice is an outside host that adds votes. Where Proxmox answers an ordinary state with an
 * error, such as 424 for "in no cluster", the call returns a value instead.
 */
import { PveError } from '../errors/errors.ts'
import type { CallOptions } from '../http/call-options.ts'
import type { Params } from '../http/params.ts'
import {
  CephNodesReply,
  CorosyncNodesReply,
  type JoinInfo,
  JoinInfoReply,
  ReplicationPlansReply,
  ReplicationReply,
  ResourceMappingsReply,
  TagStyleReply,
  VersionReply,
  VotesReply,
} from '../replies/cluster.ts'
import { ClusterOptionsReply } from '../replies/ha-config.ts'
import { ResourcesReply } from '../replies/resources.ts'
import { type Client, send } from './api.ts'

const missingCertificate = /nodes\/([^/']+)\/pve-ssl\.pem' does not exist/

export const clusterReads = ({ api, read }: Client) => ({
  version: (options?: CallOptions) => read(VersionReply, api(options).version.$get()),
  /** Guests, nodes and storages in one request, however many there are. */
  resources: (options?: CallOptions) => read(ResourcesReply, api(options).cluster.resources.$get()),
  clusterOptions: (options?: CallOptions) => read(ClusterOptionsReply, api(options).cluster.options.$get()),
  votes: (options?: CallOptions) => read(VotesReply, api(options).cluster.config.nodes.$get()),
  corosyncNodes: (options?: CallOptions) => read(CorosyncNodesReply, api(options).cluster.config.nodes.$get()),
  /** The state of the replication jobs whose guests are on this node. */
  replication: (node: string, options?: CallOptions) =>
    read(ReplicationReply, api(options).nodes.$(node).replication.$get()),
  /** The configured replication jobs of the whole cluster. */
  replicationPlans: (options?: CallOptions) => read(ReplicationPlansReply, api(options).cluster.replication.$get()),
  /** From Proxmox VE 8, and for folders from 8.4. The types of proxmox-api lack `dir`, which has the same calls as `usb`. */
  resourceMappings: (type: 'usb' | 'pci' | 'dir', options?: CallOptions) =>
    read(ResourceMappingsReply, api(options).cluster.mapping[type as 'usb'].$get()),
  tagStyle: (options?: CallOptions) => read(TagStyleReply, api(options).cluster.options.$get()),
  /** What a host needs to join. Undefined on a host that is in no cluster. `node`: the member where it should log in. */
  async joinInfo(node?: string, options?: CallOptions): Promise<JoinInfo | undefined> {
    try {
      return await read(JoinInfoReply, api(options).cluster.config.join.$get({ node }))
    } catch (error) {
      if (error instanceof PveError && error.status === 424) return undefined
      throw error
    }
  },
  /**
   * A member without a certificate, because its join failed after the vote. Until it has one, `joinInfo` fails, and no other
   * host can join.
   */
  async nodeWithoutCertificate(options?: CallOptions): Promise<string | undefined> {
    try {
      await api(options).cluster.config.join.$get()
      return undefined
    } catch (error) {
      if (error instanceof PveError) return missingCertificate.exec(error.text)?.[1]
      throw error
    }
  },
  /** Nodes that run a part of Ceph; empty if Ceph is not installed. */
  async cephNodes(options?: CallOptions): Promise<string[]> {
    try {
      return await read(CephNodesReply, api(options).cluster.ceph.metadata.$get())
    } catch (error) {
      const isAbsent = error instanceof PveError && (error.status === 501 || /not (?:installed|init)/.test(error.text))
      if (isAbsent) return []
      throw error
    }
  },
})

export const clusterWrites = ({ api }: Client) => ({
  updateClusterOptions: (params: Params, options?: CallOptions) => send(api(options).cluster.options.$put(params)),
})
