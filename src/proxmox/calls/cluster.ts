import { type Client, send } from '../api.ts'
import { PveError } from '../errors.ts'
import type { CallOptions, Params } from '../port.ts'
import {
  CephNodesReply,
  CorosyncNodesReply,
  type JoinInfo,
  JoinInfoReply,
  QdeviceReply,
  ReplicationPlansReply,
  ReplicationReply,
  ResourceMappingsReply,
  TagStyleReply,
  VersionReply,
  VotesReply,
} from '../replies/cluster.ts'
import { ClusterOptionsReply } from '../replies/ha-config.ts'
import { ResourcesReply } from '../replies/resources.ts'

const missingCertificate = /nodes\/([^/']+)\/pve-ssl\.pem' does not exist/

export const clusterReads = ({ api, read }: Client) => ({
  version: (o?: CallOptions) => read(VersionReply, api(o).version.$get()),
  /** Guests, nodes and storages in one request, however many there are. */
  resources: (o?: CallOptions) => read(ResourcesReply, api(o).cluster.resources.$get()),
  clusterOptions: (o?: CallOptions) => read(ClusterOptionsReply, api(o).cluster.options.$get()),
  votes: (o?: CallOptions) => read(VotesReply, api(o).cluster.config.nodes.$get()),
  corosyncNodes: (o?: CallOptions) => read(CorosyncNodesReply, api(o).cluster.config.nodes.$get()),
  qdevice: (o?: CallOptions) => read(QdeviceReply, api(o).cluster.config.qdevice.$get()),
  /** The state of the replication jobs whose guests are on this node. */
  replication: (node: string, o?: CallOptions) => read(ReplicationReply, api(o).nodes.$(node).replication.$get()),
  /** The configured replication jobs of the whole cluster. */
  replicationPlans: (o?: CallOptions) => read(ReplicationPlansReply, api(o).cluster.replication.$get()),
  /** From Proxmox VE 8, and for folders from 8.4. The types of proxmox-api lack `dir`, which has the same calls as `usb`. */
  resourceMappings: (type: 'usb' | 'pci' | 'dir', o?: CallOptions) =>
    read(ResourceMappingsReply, api(o).cluster.mapping[type as 'usb'].$get()),
  tagStyle: (o?: CallOptions) => read(TagStyleReply, api(o).cluster.options.$get()),
  /** What a host needs to join. Undefined on a host that is in no cluster. `node`: the member where it should log in. */
  async joinInfo(node?: string, o?: CallOptions): Promise<JoinInfo | undefined> {
    try {
      return await read(JoinInfoReply, api(o).cluster.config.join.$get({ node }))
    } catch (error) {
      if (error instanceof PveError && error.status === 424) return undefined
      throw error
    }
  },
  /**
   * A member without a certificate, because its join failed after the vote. Until it has one, `joinInfo` fails, and no other
   * host can join.
   */
  async nodeWithoutCertificate(o?: CallOptions): Promise<string | undefined> {
    try {
      await api(o).cluster.config.join.$get()
      return undefined
    } catch (error) {
      if (error instanceof PveError) return missingCertificate.exec(error.text)?.[1]
      throw error
    }
  },
  /** Nodes that run a part of Ceph; empty if Ceph is not installed. */
  async cephNodes(o?: CallOptions): Promise<string[]> {
    try {
      return await read(CephNodesReply, api(o).cluster.ceph.metadata.$get())
    } catch (error) {
      const isAbsent = error instanceof PveError && (error.status === 501 || /not (?:installed|init)/.test(error.text))
      if (isAbsent) return []
      throw error
    }
  },
})

export const clusterWrites = ({ api }: Client) => ({
  updateClusterOptions: (params: Params, o?: CallOptions) => send(api(o).cluster.options.$put(params)),
})
