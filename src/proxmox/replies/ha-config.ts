/**
 * Schemas for the configuration of Proxmox's high availability (HA), which restarts guests when their node fails.
 *
 * A "resource" is a guest under HA. Where it should run is set by groups before Proxmox VE 9.0 and by affinity rules
 * from then on, and both forms are read. For example, the nodes `pve1:3,pve2` mean pve1 while it is online, and
 * otherwise pve2. ha.ts has what HA is doing at the moment.
 */
import { z } from 'zod'
import { Flag, FlagOn, ListText, Num, omitUndefined, rowsOf, Text } from './parse.ts'

export interface RankedNode {
  node: string
  /** HA prefers the online node with the highest priority. */
  priority: number
}

/** Proxmox writes `pve1:3,pve2`, in an order that changes from call to call. Here the highest priority comes first. */
const RankedNodes = ListText.transform((parts): RankedNode[] =>
  parts
    .map((part) => {
      const [node = '', priority = '0'] = part.split(':')
      return { node, priority: Number(priority) || 0 }
    })
    .sort((a, b) => b.priority - a.priority || a.node.localeCompare(b.node, 'en', { numeric: true })),
)

/** A section of `resources.cfg`, with Proxmox's defaults for missing keys. */
export type HaResource = z.output<typeof HaResourcesReply>[number]

export const HaResourcesReply = z.array(
  z
    .object({
      /** `vm:100`, `ct:101`. */
      sid: z.string(),
      /** Requested state; `enabled` is an old name of `started`. */
      state: z.enum(['started', 'stopped', 'enabled', 'disabled', 'ignored']).default('started'),
      max_restart: Num.default(1),
      max_relocate: Num.default(1),
      /** Since 9.0 this is a setting of the guest. Before that, its group had it. */
      failback: FlagOn,
      /** Groups exist only before 9.0. */
      group: z.string().optional(),
      comment: Text.optional(),
      /** The digest covers the whole file, not only this section. */
      digest: z.string().optional(),
    })
    .transform(({ max_restart, max_relocate, ...row }) =>
      omitUndefined({ ...row, maxRestart: max_restart, maxRelocate: max_relocate }),
    ),
)

/** An affinity rule, which exists since 9.0. */
export type HaRule = z.output<typeof HaRulesReply>[number]

const ruleShape = {
  rule: z.string(),
  type: z.enum(['node-affinity', 'resource-affinity']),
  resources: ListText.transform((sids) => [...new Set(sids)].sort()),
  /** Only a node affinity rule has nodes. */
  nodes: RankedNodes,
  /** With a strict node affinity rule, HA uses no other node. */
  strict: Flag,
  /**
   * A resource affinity rule keeps its guests together (`positive`) or apart (`negative`). A `negative` node affinity
   * rule, which exists since 9.2.6, keeps its guests away from its nodes.
   */
  affinity: z.enum(['positive', 'negative']).optional(),
  disable: Flag,
  comment: Text.optional(),
  /** Parameter → why the HA manager ignores the rule. Proxmox sends one text or a list. */
  errors: z.record(z.string(), z.union([Text.transform((text) => [text]), z.array(Text)])).default({}),
  digest: z.string().optional(),
  /** The keys of the row that are not listed here. A later version may use them to change what the rule means. */
  unknownKeys: z.array(z.string()),
}

/** Adds `unknownKeys` to a row. `order` is only the rule's position in the file. */
function addUnknownKeys(row: object): object {
  const unknownKeys = Object.keys(row).filter((key) => key !== 'order' && !Object.hasOwn(ruleShape, key))
  return { ...row, unknownKeys: unknownKeys.sort() }
}

export const HaRulesReply = rowsOf(
  ['node-affinity', 'resource-affinity'],
  z
    .preprocess(addUnknownKeys, z.object(ruleShape))
    .transform(({ disable, ...row }) => omitUndefined({ ...row, disabled: disable })),
)

/** An HA group, which rules have replaced in 9.0. */
export type HaGroup = z.output<typeof HaGroupsReply>[number]

export const HaGroupsReply = z.array(
  z
    .object({
      group: z.string(),
      nodes: RankedNodes,
      /** HA uses no other node. */
      restricted: Flag,
      nofailback: Flag,
      comment: Text.optional(),
      digest: z.string().optional(),
    })
    .transform(omitUndefined),
)

/** It has exactly one of the two. */
export interface HaAffinities {
  /** Affinity rules, from Proxmox VE 9. */
  rules?: HaRule[]
  /** HA groups, until all nodes run Proxmox VE 9. */
  groups?: HaGroup[]
}

export type ShutdownPolicy = z.output<typeof ShutdownPolicy>
const ShutdownPolicy = z.enum(['conditional', 'freeze', 'failover', 'migrate'])

/** The settings of `datacenter.cfg` that we use. */
export interface ClusterOptions {
  /** Proxmox's default is `conditional`. */
  shutdownPolicy?: ShutdownPolicy
  /** How many guests the HA service of a node works on at a time. */
  maxWorkers?: number
  /** How HA chooses among equally preferred nodes: `static` or `dynamic`. Proxmox's default is `basic`. */
  scheduler?: string
  /** HA chooses a node again whenever it starts a stopped guest. */
  rebalancesOnStart?: boolean
  /** HA migrates running guests by itself to even out the load. It needs another scheduler than `basic`. */
  rebalancesByLoad?: boolean
}

/** A setting with several keys is an object in most versions, and the text of the file in others. */
const parseProperties = (setting: unknown): unknown =>
  typeof setting === 'string' ? Object.fromEntries(setting.split(',').map((pair) => pair.split('='))) : setting

const HaOptions = z.preprocess(parseProperties, z.object({ shutdown_policy: ShutdownPolicy.optional() }))

/** These settings exist since 7.3. */
const SchedulerOptions = z.preprocess(
  parseProperties,
  z.object({ ha: z.string().optional(), 'ha-rebalance-on-start': Flag, 'ha-auto-rebalance': Flag }),
)

export const ClusterOptionsReply: z.ZodType<ClusterOptions> = z
  .object({ ha: HaOptions.optional(), crs: SchedulerOptions.optional(), max_workers: Num.optional() })
  .transform(({ ha, crs, max_workers }) =>
    omitUndefined({
      shutdownPolicy: ha?.shutdown_policy,
      maxWorkers: max_workers,
      scheduler: crs?.ha,
      rebalancesOnStart: crs?.['ha-rebalance-on-start'],
      rebalancesByLoad: crs?.['ha-auto-rebalance'],
    }),
  )

/** The HA manager's answer to a migration request; empty before 9.0. */
export interface HaMove {
  comigrated: string[]
  blocking: { sid: string; cause: string }[]
}

/** Before 9.0 the answer is null. */
export const HaMoveReply: z.ZodType<HaMove> = z
  .object({
    'comigrated-resources': z.array(z.string()).optional(),
    'blocking-resources': z.array(z.object({ sid: z.string(), cause: Text.default('') })).optional(),
  })
  .nullable()
  .transform((reply) => ({
    comigrated: reply?.['comigrated-resources'] ?? [],
    blocking: reply?.['blocking-resources'] ?? [],
  }))
