/**
 * Schemas for Proxmox's answers about the cluster's membership, replication and resource mappings.
 *
 * Membership is kept by corosync. Each node has votes and an address on up to eight networks, the "links", and the
 * cluster is "quorate" while a majority of the votes is present. A QDevice is an outside host that adds votes. Values
 * from corosync's configuration arrive as text (`"nodeid": "3"`), which `Num` converts.
 */
import { z } from 'zod'
import { Flag, listsOf, Num, omitUndefined, rowsOf, Text } from './parse.ts'

export interface Version {
  /** `9.2.11`. */
  version: string
  major: number
  minor: number
}

export const isVersionAtLeast = ({ major, minor }: Version, first: Pick<Version, 'major' | 'minor'>): boolean =>
  major > first.major || (major === first.major && minor >= first.minor)

export const VersionReply: z.ZodType<Version> = z.object({ version: Text }).transform(({ version }) => {
  const [major = 0, minor = 0] = version.split(/[.-]/).map(Number)
  return { version, major, minor }
})

/** `GET /cluster/status`; `cluster` is absent on a node that belongs to none. */
export interface ClusterStatus {
  cluster?: { name: string; quorate: boolean; nodes: number; version: number }
  members: ClusterMember[]
}

export interface ClusterMember {
  name: string
  online: boolean
  /** The node that answered. */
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

/** `GET /cluster/config/nodes`: the votes of all configured nodes, online or not. */
export interface Votes {
  name: string
  votes: number
}

export interface CorosyncNode extends Votes {
  /** The address on each link, in the order of their numbers. */
  links: string[]
  /** The number of each of `links`. A cluster need not have link 0, and can skip numbers. */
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

/** `ring0_addr`, `ring1_addr`, …, in their order. */
function parseLinks(row: Record<string, unknown>): Pick<CorosyncNode, 'links' | 'linkNumbers'> {
  const linkNumbers = [0, 1, 2, 3, 4, 5, 6, 7].filter((number) => row[`ring${number}_addr`] !== undefined)
  return { linkNumbers, links: linkNumbers.map((number) => String(row[`ring${number}_addr`])) }
}

/** The state of the QDevice according to one node; empty if its service corosync-qdevice does not run. */
export interface QdeviceStatus {
  /** `Connected`, or what else corosync says. */
  state?: string
  /** From its last poll call. The side that loses a split stays `Connected`, without the vote. */
  hasVote?: boolean
}

export const QdeviceReply: z.ZodType<QdeviceStatus> = z
  .object({ State: Text.optional(), 'Last poll call': Text.optional() })
  .transform((reply) =>
    omitUndefined({ state: reply.State, hasVote: reply['Last poll call']?.includes('(cast vote)') }),
  )

/** A cluster node, as described to a host that joins. */
export interface JoinMember extends CorosyncNode {
  nodeid: number
  /** Where a joining host logs in. */
  address?: string
  /** SHA-256 of its certificate, `AB:CD:…`. */
  fingerprint?: string
}

/** `GET /cluster/config/join`: everything that a joining host needs, except the password. */
export interface JoinInfo {
  /** The cluster's own name, which need not be the one in our configuration. */
  name: string
  /** The version of corosync.conf, which grows with each change. */
  version: number
  /** The member where the host should log in. */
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
    totem: z.object({ cluster_name: Text, config_version: Num.default(0) }),
    nodelist: z.array(JoinMemberRow),
  })
  .transform(({ preferred_node, totem, nodelist }) => ({
    name: totem.cluster_name,
    version: totem.config_version,
    preferred: preferred_node,
    members: nodelist.sort((a, b) => a.nodeid - b.nodeid),
  }))

/** The id of a replication job is `100-0`. */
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

/** A replication job as its source node sees it. */
export type ReplicationJob = z.output<typeof ReplicationReply>[number]

/** `fail_count` is 0 after a success, and `last_sync` is 0 before the first one. A job has a `pid` while it runs, and no task. */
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

/** One name for a USB device, a PCI device or a folder that some nodes have. */
export interface ResourceMapping {
  id: string
  nodes: string[]
  allowsLiveMigration: boolean
}

/** An entry of `map` is such as `id=10c4:ea60,node=pve1`. */
export const ResourceMappingsReply: z.ZodType<ResourceMapping[]> = z.array(
  z.object({ id: Text, map: z.array(z.string()).default([]), 'live-migration-capable': Flag }).transform((row) => ({
    id: row.id,
    nodes: row.map.flatMap((entry) => /(?:^|,)node=([^,]+)/.exec(entry)?.[1] ?? []),
    allowsLiveMigration: row['live-migration-capable'],
  })),
)

/** `tag-style` in `GET /cluster/options`: an object, or its text from datacenter.cfg. */
export const TagStyleReply = z
  .object({ 'tag-style': z.union([z.string(), z.record(z.string(), z.coerce.string())]).default({}) })
  .transform((options) => options['tag-style'])

const Daemon = z.looseObject({ hostname: z.string().optional() })
const Daemons = z.record(z.string(), Daemon).default({})

/** `GET /cluster/ceph/metadata`: the nodes that run a part of Ceph. Monitors and the like are named `id@host`. */
export const CephNodesReply: z.ZodType<string[]> = z
  .object({ mon: Daemons, mgr: Daemons, mds: Daemons, osd: z.array(Daemon).default([]) })
  .transform(({ mon, mgr, mds, osd }) => {
    const daemons = [mon, mgr, mds].flatMap((part) =>
      Object.entries(part).map(([id, { hostname }]) => hostname ?? id.split('@')[1]),
    )
    const hosts = [...daemons, ...osd.map(({ hostname }) => hostname)]
    return [...new Set(hosts.filter((host) => host !== undefined))].sort()
  })
