/**
 * Schemas for the configuration of Proxmox's high availability (HA). HA's current state is in `ha.ts`.
 *
 * A "resource" is a guest that HA manages. Its preferred nodes are set by groups before Proxmox VE 9.0 and by affinity
 * rules from 9.0 on, and we read both. For example, the node list `pve1:3,pve2` means pve1 while it is online, and pve2
 * otherwise.
 */
import { z } from 'zod'
import { Flag, FlagOn, ListText, Num, omitUndefined, rowsOf, Text } from './parse.ts'

export interface RankedNode {
  node: string
  /** HA prefers the online node with the highest priority. */
  priority: number
}

/** Parses a node list such as `pve1:3,pve2`, highest priority first. Proxmox's own order varies between calls. */
const RankedNodes = ListText.transform((parts): RankedNode[] =>
  parts
    .map((part) => {
      const [node = '', priority = '0'] = part.split(':')
      return { node, priority: Number(priority) || 0 }
    })
    .sort((a, b) => b.priority - a.priority || a.node.localeCompare(b.node, 'en', { numeric: true })),
)

/** A guest's section in `resources.cfg`, with Proxmox's defaults filled in for missing keys. */
export type HaResource = z.output<typeof HaResourcesReply>[number]

export const HaResourcesReply = z.array(
  z
    .object({
      /** The resource ID, such as `vm:100` or `ct:101`. */
      sid: z.string(),
      /** The requested state. `enabled` is an old name for `started`. */
      state: z.enum(['started', 'stopped', 'enabled', 'disabled', 'ignored']).default('started'),
      /** After a failed start, HA retries this often on the same node, and then tries `max_relocate` other nodes. */
      max_restart: Num.default(1),
      max_relocate: Num.default(1),
      /** Whether HA moves the guest back to a preferred node. Before 9.0, this was a setting of its group. */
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

/** An HA affinity rule, available since Proxmox VE 9.0. */
export type HaRule = z.output<typeof HaRulesReply>[number]

const ruleShape = {
  rule: z.string(),
  type: z.enum(['node-affinity', 'resource-affinity']),
  resources: ListText.transform((sids) => [...new Set(sids)].sort()),
  /** Only used by node affinity rules. */
  nodes: RankedNodes,
  /** If set on a node affinity rule, HA never uses a node that the rule doesn't allow. */
  strict: Flag,
  /**
   * A resource affinity rule keeps its guests together (`positive`) or apart (`negative`). A `negative` node affinity
   * rule, which exists since 9.2.6, keeps its guests away from its nodes.
   */
  affinity: z.enum(['positive', 'negative']).optional(),
  disable: Flag,
  comment: Text.optional(),
  /** Why the HA manager ignores the rule, by parameter. Proxmox sends either one message or a list. */
  errors: z.record(z.string(), z.union([Text.transform((text) => [text]), z.array(Text)])).default({}),
  digest: z.string().optional(),
  /** Any keys that this schema doesn't know. A later Proxmox version may use them to change the rule's meaning. */
  unknownKeys: z.array(z.string()),
}

/** Adds `unknownKeys` to a row. Ignores `order`, which is only the rule's position in the file. */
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

/** An HA group. Proxmox VE 9.0 replaced groups with rules. */
export type HaGroup = z.output<typeof HaGroupsReply>[number]

export const HaGroupsReply = z.array(
  z
    .object({
      group: z.string(),
      nodes: RankedNodes,
      /** If set, HA only uses the group's nodes. */
      restricted: Flag,
      nofailback: Flag,
      comment: Text.optional(),
      digest: z.string().optional(),
    })
    .transform(omitUndefined),
)

/** The cluster's HA placement settings. Exactly one of the two fields is set. */
export interface HaAffinities {
  /** The affinity rules, used from Proxmox VE 9 on. */
  rules?: HaRule[]
  /** The HA groups, used until all nodes run Proxmox VE 9. */
  groups?: HaGroup[]
}

export type ShutdownPolicy = z.output<typeof ShutdownPolicy>
const ShutdownPolicy = z.enum(['conditional', 'freeze', 'failover', 'migrate'])

/** The settings of `datacenter.cfg` that we use. */
export interface ClusterOptions {
  /** What HA does with a node's guests when the node shuts down. Proxmox's default is `conditional`. */
  shutdownPolicy?: ShutdownPolicy
  /** How many guests a node's HA service works on at the same time. */
  maxWorkers?: number
  /** How HA chooses among equally preferred nodes: `static` or `dynamic`. Proxmox's default is `basic`. */
  scheduler?: string
  /** Whether HA picks a node again whenever it starts a stopped guest. */
  rebalancesOnStart?: boolean
  /** Whether HA automatically migrates running guests to balance the load. Needs a scheduler other than `basic`. */
  rebalancesByLoad?: boolean
  /** The end of the range from which free VMIDs are chosen. The range doesn't include this number. */
  vmidLimit?: number
}

/** Parses a setting with several keys. Most Proxmox versions send an object, but some send `a=1,b=2`. */
const parseProperties = (setting: unknown): unknown =>
  typeof setting === 'string' ? Object.fromEntries(setting.split(',').map((pair) => pair.split('='))) : setting

const HaOptions = z.preprocess(parseProperties, z.object({ shutdown_policy: ShutdownPolicy.optional() }))

/** The scheduler settings, available since Proxmox VE 7.3. */
const SchedulerOptions = z.preprocess(
  parseProperties,
  z.object({ ha: z.string().optional(), 'ha-rebalance-on-start': Flag, 'ha-auto-rebalance': Flag }),
)

const VmidRange = z.preprocess(parseProperties, z.object({ upper: Num.optional() }))

export const ClusterOptionsReply: z.ZodType<ClusterOptions> = z
  .object({
    ha: HaOptions.optional(),
    crs: SchedulerOptions.optional(),
    max_workers: Num.optional(),
    'next-id': VmidRange.optional(),
  })
  .transform(({ ha, crs, max_workers, 'next-id': vmidRange }) =>
    omitUndefined({
      shutdownPolicy: ha?.shutdown_policy,
      maxWorkers: max_workers,
      scheduler: crs?.ha,
      rebalancesOnStart: crs?.['ha-rebalance-on-start'],
      rebalancesByLoad: crs?.['ha-auto-rebalance'],
      vmidLimit: vmidRange?.upper,
    }),
  )

/** The HA manager's response to a migration request: which other guests move too, and which ones block the move. */
export interface HaMove {
  comigrated: string[]
  blocking: { sid: string; cause: string }[]
}

/** Before Proxmox VE 9.0 the response is `null`, so both lists are empty. */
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
