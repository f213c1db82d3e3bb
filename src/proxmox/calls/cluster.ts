/**
 * The Proxmox API calls about the cluster as a whole: its resources, options, membership and replication. Membership
 * and votes are managed by the Corosync service.
 *
 * Proxmox reports some normal states as errors, such as status 424 for a host that isn't in a cluster. The calls here
 * return a value for those instead of throwing.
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

/** Captures the node name from `'/etc/pve/nodes/pve2/pve-ssl.pem' does not exist!`. */
const missingCertificate = /nodes\/([^/']+)\/pve-ssl\.pem' does not exist/

export const clusterReads = ({ api, read }: Client) => ({
  version: (options?: CallOptions) => read(VersionReply, api(options).version.$get()),
  /** Lists all guests, nodes and storages in a single request. */
  resources: (options?: CallOptions) => read(ResourcesReply, api(options).cluster.resources.$get()),
  clusterOptions: (options?: CallOptions) => read(ClusterOptionsReply, api(options).cluster.options.$get()),
  /** Returns how many votes each node has. `corosyncNodes` also returns each node's addresses. */
  votes: (options?: CallOptions) => read(VotesReply, api(options).cluster.config.nodes.$get()),
  corosyncNodes: (options?: CallOptions) => read(CorosyncNodesReply, api(options).cluster.config.nodes.$get()),
  /** Returns the state of the replication jobs for the guests on this node. */
  replication: (node: string, options?: CallOptions) =>
    read(ReplicationReply, api(options).nodes.$(node).replication.$get()),
  /** Lists the replication jobs configured in the whole cluster. */
  replicationPlans: (options?: CallOptions) => read(ReplicationPlansReply, api(options).cluster.replication.$get()),
  /**
   * Requires Proxmox VE 8, or 8.4 for `dir`. The cast is needed because the `proxmox-api` types lack `dir`, which has
   * the same calls as `usb`.
   */
  resourceMappings: (type: 'usb' | 'pci' | 'dir', options?: CallOptions) =>
    read(ResourceMappingsReply, api(options).cluster.mapping[type as 'usb'].$get()),
  tagStyle: (options?: CallOptions) => read(TagStyleReply, api(options).cluster.options.$get()),
  /**
   * Returns what a new host needs to join the cluster, or `undefined` if the responding host isn't in one. `node` is
   * the member that the new host should log in to. One absent member can make this fail, which `readJoinInfo`
   * works around.
   */
  async joinInfo(node?: string, options?: CallOptions): Promise<JoinInfo | undefined> {
    try {
      return await read(JoinInfoReply, api(options).cluster.config.join.$get({ node }))
    } catch (error) {
      if (error instanceof PveError && error.status === 424) return undefined
      throw error
    }
  },
  /**
   * Returns a member that has no certificate because its join failed after it got its vote, if there is one. Until it
   * has a certificate, `joinInfo` fails and no other host can join.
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
  /** Lists the nodes that run any part of Ceph. The list is empty if Ceph isn't installed. */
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
