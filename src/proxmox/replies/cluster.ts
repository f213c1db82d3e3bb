/**
 * Schemas for Proxmox's responses about cluster membership, replication and resource mappings.
 *
 * Membership is managed by corosync. Each node has votes, and an address on each of up to eight networks called links.
 * A QDevice is an external host that adds votes. Values from corosync's configuration arrive as strings
 * (`"nodeid": "3"`), which `Num` converts to numbers.
 */
import { z } from 'zod'
import { Flag, listsOf, Num, omitUndefined, rowsOf, Text } from './parse.ts'

export interface Version {
  /** The full version, such as `9.2.11`. */
  version: string
  major: number
  minor: number
}

export const isVersionAtLeast = ({ major, minor }: Version, minimum: Pick<Version, 'major' | 'minor'>): boolean =>
  major > minimum.major || (major === minimum.major && minor >= minimum.minor)

export const VersionReply: z.ZodType<Version> = z.object({ version: Text }).transform(({ version }) => {
  const [major = 0, minor = 0] = version.split(/[.-]/).map(Number)
  return { version, major, minor }
})

/** The result of `GET /cluster/status`. `cluster` is omitted on a standalone node. */
export interface ClusterStatus {
  /** `nodes` is the number of nodes, and `version` is that of `corosync.conf`. */
  cluster?: { name: string; quorate: boolean; nodes: number; version: number }
  members: ClusterMember[]
}

export interface ClusterMember {
  name: string
  online: boolean
  /** True for the node that handled the request. */
  local: boolean
  nodeid: number
  ip?: string
}

const MemberRow: z.ZodType<ClusterMember> = z
  .object({ name: z.string(), online: Flag, local: Flag, nodeid: Num.default(0), ip: z.string().optional() })
  .transform(omitUndefined)

const ClusterRow = z.object({ name: z.string(), quorate: Flag, nodes: Num.default(0), version: Num.default(0) })

export const ClusterStatusReply: z.ZodType<ClusterStatus> = listsOf({
  members: rowsOf(['node'], MemberRow),
  clusters: rowsOf(['cluster'], ClusterRow),
}).transform(({ members, clusters: [cluster] }) => omitUndefined({ members, cluster }))

/** A node's votes, from `GET /cluster/config/nodes`, which lists all configured nodes, online or not. */
export interface Votes {
  name: string
  votes: number
}

export interface CorosyncNode extends Votes {
  /** The node's address on each link, ordered by link number. */
  links: string[]
  /** The link number for each entry of `links`. Numbers can have gaps and don't have to start at 0. */
  linkNumbers: number[]
}

export const CorosyncNodesReply: z.ZodType<CorosyncNode[]> = z.array(
  z
    .looseObject({ name: z.string().optional(), node: z.string(), quorum_votes: Num.default(1) })
    .transform((row) => ({ name: row.name ?? row.node, votes: row.quorum_votes, ...parseLinks(row) })),
)

export const VotesReply: z.ZodType<Votes[]> = CorosyncNodesReply.transform((nodes) =>
  nodes.map(({ name, votes }) => ({ name, votes })),
)

/** Collects the link addresses from the keys `ring0_addr` to `ring7_addr`, in that order. */
function parseLinks(row: Record<string, unknown>): Pick<CorosyncNode, 'links' | 'linkNumbers'> {
  const linkNumbers = [0, 1, 2, 3, 4, 5, 6, 7].filter((number) => row[`ring${number}_addr`] !== undefined)
  return { linkNumbers, links: linkNumbers.map((number) => String(row[`ring${number}_addr`])) }
}

/** The QDevice's state as seen by one node. Empty if `corosync-qdevice` isn't running on that node. */
export interface QdeviceStatus {
  /** The state that corosync reports, such as `Connected`. */
  state?: string
  /** Whether the QDevice cast its vote in the last poll. The losing side of a split stays `Connected` without it. */
  hasVote?: boolean
}

export const QdeviceReply: z.ZodType<QdeviceStatus> = z
  .object({ State: Text.optional(), 'Last poll call': Text.optional() })
  .transform((reply) =>
    omitUndefined({ state: reply.State, hasVote: reply['Last poll call']?.includes('(cast vote)') }),
  )

/** An existing cluster node, as described to a host that wants to join. */
export interface JoinMember extends CorosyncNode {
  nodeid: number
  /** The address at which a joining host logs in. */
  address?: string
  /** The SHA-256 fingerprint of the node's certificate, such as `AB:CD:…`. */
  fingerprint?: string
}

/** The result of `GET /cluster/config/join`: everything that a joining host needs except the password. */
export interface JoinInfo {
  /** The cluster's name in Proxmox, which may differ from its name in Quorum's configuration. */
  name: string
  /** The version of `corosync.conf`, which increases with each change. */
  version: number
  /** The name of the member that the joining host should log in to. */
  preferred: string
  members: JoinMember[]
}

const JoinMemberRow: z.ZodType<JoinMember> = z
  .looseObject({
    name: z.string(),
    nodeid: Num.default(0),
    quorum_votes: Num.default(1),
    pve_addr: z.string().optional(),
    pve_fp: z.string().optional(),
  })
  .transform((row) =>
    omitUndefined({
      name: row.name,
      nodeid: row.nodeid,
      votes: row.quorum_votes,
      ...parseLinks(row),
      address: row.pve_addr || undefined,
      fingerprint: row.pve_fp?.toUpperCase() || undefined,
    }),
  )

export const JoinInfoReply: z.ZodType<JoinInfo> = z
  .object({
    preferred_node: z.string(),
    // `totem` is the section of `corosync.conf` with the cluster-wide settings.
    totem: z.object({ cluster_name: Text, config_version: Num.default(0) }),
    nodelist: z.array(JoinMemberRow),
  })
  .transform(({ preferred_node, totem, nodelist }) => ({
    name: totem.cluster_name,
    version: totem.config_version,
    preferred: preferred_node,
    members: nodelist.sort((a, b) => a.nodeid - b.nodeid),
  }))

/** The replication jobs configured in the whole cluster. An ID such as `100-0` starts with the guest's VMID. */
export const ReplicationPlansReply = z.array(
  z
    .object({
      id: z.string(),
      guest: Num.optional(),
      target: z.string(),
      source: z.string().optional(),
      disable: Flag,
      remove_job: z.string().optional(),
    })
    .transform(({ id, guest, target, source, disable, remove_job }) => ({
      id,
      guest: guest ?? Number(id.split('-')[0]),
      target,
      source,
      isDisabled: disable,
      isBeingRemoved: remove_job !== undefined,
    })),
)

/** The state of a replication job, as reported by its source node. */
export type ReplicationJob = z.output<typeof ReplicationReply>[number]

/**
 * A node's replication jobs. `fail_count` is 0 after a successful run, and `last_sync` is 0 until the first success. A
 * running job has a `pid`, but no Proxmox task.
 */
export const ReplicationReply = z.array(
  z
    .object({
      id: z.string(),
      guest: Num.optional(),
      fail_count: Num.default(0),
      disable: Flag,
      last_sync: Num.optional(),
      next_sync: Num.optional(),
      pid: Num.optional(),
      error: Text.optional(),
    })
    .transform(({ id, guest, fail_count, last_sync, next_sync, pid, error, disable }) =>
      omitUndefined({
        id,
        guest: guest ?? Number(id.split('-')[0]),
        failCount: fail_count,
        isDisabled: disable || undefined,
        lastSyncSeconds: last_sync,
        nextSyncSeconds: next_sync,
        pid,
        error,
      }),
    ),
)

/** A cluster-wide name for a USB device, PCI device or directory that exists on some nodes. */
export interface ResourceMapping {
  id: string
  nodes: string[]
  allowsLiveMigration: boolean
}

/** The resource mappings. We take the nodes from the entries of `map`, which look like `id=10c4:ea60,node=pve1`. */
export const ResourceMappingsReply: z.ZodType<ResourceMapping[]> = z.array(
  z.object({ id: Text, map: z.array(z.string()).default([]), 'live-migration-capable': Flag }).transform((row) => ({
    id: row.id,
    nodes: row.map.flatMap((entry) => /(?:^|,)node=([^,]+)/.exec(entry)?.[1] ?? []),
    allowsLiveMigration: row['live-migration-capable'],
  })),
)

/** The `tag-style` setting from `GET /cluster/options`, either as an object or as its text in `datacenter.cfg`. */
export const TagStyleReply = z
  .object({ 'tag-style': z.union([z.string(), z.record(z.string(), z.coerce.string())]).default({}) })
  .transform((options) => options['tag-style'])

const Daemon = z.looseObject({ hostname: z.string().optional() })
const Daemons = z.record(z.string(), Daemon).default({})

/**
 * The nodes that run any Ceph daemon, from `GET /cluster/ceph/metadata`. Monitors, managers and metadata servers are
 * keyed by `id@host`.
 */
export const CephNodesReply: z.ZodType<string[]> = z
  .object({ mon: Daemons, mgr: Daemons, mds: Daemons, osd: z.array(Daemon).default([]) })
  .transform(({ mon, mgr, mds, osd }) => {
    const daemons = [mon, mgr, mds].flatMap((part) =>
      Object.entries(part).map(([id, { hostname }]) => hostname ?? id.split('@')[1]),
    )
    const hosts = [...daemons, ...osd.map(({ hostname }) => hostname)]
    return [...new Set(hosts.filter((host) => host !== undefined))].sort()
  })
