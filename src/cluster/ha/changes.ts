/**
 * Describes edits of Proxmox's high availability (HA) configuration as plain data.
 *
 * The configuration has sections of three kinds: resources (the guests that HA manages), affinity rules (from Proxmox
 * VE 9) and groups (before that). A command plans a list of changes, each with a section's settings before and after,
 * and the worker `ha-config` applies it. For example, `{ what: 'rule', id: 'web', was: null, to: {…} }` creates a rule.
 *
 * The list is stored with the queued job, so its keys must stay as they are.
 */
import { z } from 'zod'
import type { HaGroup, HaResource, HaRule } from '../../proxmox/port.ts'
import { type Affinities, type HaConfiguration, sortByPriority, toAffinities } from './affinity.ts'

const rankedNodes = z.array(z.object({ node: z.string(), priority: z.int() }))

const ResourceSettings = z.object({
  state: z.enum(['started', 'stopped', 'enabled', 'disabled', 'ignored']),
  maxRestart: z.int(),
  maxRelocate: z.int(),
  /** Exists from Proxmox VE 9 on. */
  failback: z.boolean().optional(),
  /** Exists only before Proxmox VE 9. */
  group: z.string().optional(),
  comment: z.string().optional(),
})
export type ResourceSettings = z.infer<typeof ResourceSettings>

/** Settings of an affinity rule. Only `prefer`, a node affinity, has nodes and may be strict. */
const RuleSettings = z.object({
  kind: z.enum(['prefer', 'together', 'apart']),
  sids: z.array(z.string()),
  nodes: rankedNodes,
  strict: z.boolean(),
  /** The node affinity means all nodes except `nodes`. Absent otherwise, as in the jobs of earlier releases. */
  avoidsNodes: z.literal(true).optional(),
  /** The keys of the rule that Quorum does not know. Absent if there are none. */
  unknownKeys: z.array(z.string()).optional(),
})
export type RuleSettings = z.infer<typeof RuleSettings>

/** Settings of an HA group before PVE 9, or of the draft that stands in for a rule without guests. */
export const GroupSettings = z.object({
  nodes: rankedNodes,
  strict: z.boolean(),
  nofailback: z.boolean(),
  /** Only a draft can have this. */
  avoidsNodes: RuleSettings.shape.avoidsNodes,
})
export type GroupSettings = z.infer<typeof GroupSettings>

/** Removes the marks of drains from the comment of a rule or group, because the owner has chosen its failback. */
const endsHolds = z
  .object({
    /** The drained nodes. */
    nodes: z.array(z.string()),
    /** What the owner has chosen. */
    failback: z.boolean(),
    /** The comment without the marks. */
    comment: z.string(),
  })
  .optional()

function defineChange<Section extends string, Settings extends z.ZodType>(section: Section, settings: Settings) {
  return z.object({
    what: z.literal(section),
    /** The HA id of a guest, such as `vm:100`, or the name of a rule or group. */
    id: z.string(),
    /** The settings before the change, or null if the change creates the section. */
    was: settings.nullable(),
    /** The settings after the change, or null if the change deletes the section. */
    to: settings.nullable(),
  })
}

export const HaChange = z.discriminatedUnion('what', [
  defineChange('resource', ResourceSettings),
  defineChange('rule', RuleSettings).extend({ endsHolds }),
  defineChange('group', GroupSettings).extend({ endsHolds }),
])
export type HaChange = z.infer<typeof HaChange>

export type ResourceChange = Extract<HaChange, { what: 'resource' }>
export type RuleChange = Extract<HaChange, { what: 'rule' }>
export type GroupChange = Extract<HaChange, { what: 'group' }>

/** @param hasRules true from Proxmox VE 9 on, where failback is a setting of the guest and no longer of its group */
export function toResourceSettings(resource: Omit<HaResource, 'sid'>, hasRules: boolean): ResourceSettings {
  const { state, maxRestart, maxRelocate, failback, group, comment } = resource

  const settings: ResourceSettings = { state, maxRestart, maxRelocate }
  if (hasRules) settings.failback = failback
  if (group !== undefined) settings.group = group
  if (comment !== undefined) settings.comment = comment
  return settings
}

export function ruleSettings(rule: Omit<HaRule, 'disabled' | 'errors'>): RuleSettings {
  const { type, affinity, resources, nodes, strict, unknownKeys } = rule
  const sids = resources.toSorted()
  const isNegative = affinity === 'negative'

  const settings: RuleSettings =
    type === 'node-affinity'
      ? { kind: 'prefer', sids, nodes: sortByPriority(nodes), strict }
      : { kind: isNegative ? 'apart' : 'together', sids, nodes: [], strict: false }
  if (type === 'node-affinity' && isNegative) settings.avoidsNodes = true
  if (unknownKeys.length > 0) settings.unknownKeys = unknownKeys
  return settings
}

export const groupSettings = ({ nodes, restricted, nofailback }: HaGroup): GroupSettings => ({
  nodes: sortByPriority(nodes),
  strict: restricted,
  nofailback,
})

/** Compares settings, whatever the order of their keys. */
export function areEqual(a: object | null, b: object | null): boolean {
  return JSON.stringify(a, sortKeys) === JSON.stringify(b, sortKeys)
}

function sortKeys(_key: string, value: unknown): unknown {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return value
  return Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)))
}

/** Leaves out changes after which everything is as before. */
export const withoutUnchanged = (changes: readonly HaChange[]): HaChange[] =>
  changes.filter((change) => !areEqual(change.was, change.to) || 'endsHolds' in change)

/** Computes the managed guests and the rules as they will be after these changes, to check them before anything is sent. */
export function applyChanges(
  configuration: HaConfiguration,
  changes: readonly HaChange[],
): { affinities: Affinities; managed: string[] } {
  let affinities = toAffinities(configuration)
  const managedSids = new Set(configuration.managed.map(({ sid }) => sid))

  for (const change of changes) {
    if (change.what !== 'resource') {
      affinities = replaceAffinity(affinities, change)
      continue
    }

    if (change.to) managedSids.add(change.id)
    else managedSids.delete(change.id)

    const newGroup = change.to?.group
    if (newGroup !== change.was?.group) affinities = moveToGroup(affinities, change.id, newGroup)
  }

  return { affinities, managed: [...managedSids].sort() }
}

function moveToGroup(affinities: Affinities, sid: string, groupName: string | undefined): Affinities {
  const nodeAffinities = affinities.nodeAffinities.map((affinity) => {
    const otherSids = affinity.sids.filter((member) => member !== sid)
    return { ...affinity, sids: affinity.name === groupName ? [...otherSids, sid].sort() : otherSids }
  })
  return { ...affinities, nodeAffinities }
}

function replaceAffinity(affinities: Affinities, { id, to }: RuleChange | GroupChange): Affinities {
  const nodeAffinities = affinities.nodeAffinities.filter(({ name }) => name !== id)
  const resourceAffinities = affinities.resourceAffinities.filter(({ name }) => name !== id)
  if (!to) return { nodeAffinities, resourceAffinities }

  const unknownKeys = 'kind' in to ? (to.unknownKeys ?? []) : []
  if ('kind' in to && to.kind !== 'prefer') {
    resourceAffinities.push({ name: id, kind: to.kind, sids: to.sids, disabled: false, unknownKeys })
  } else {
    // The settings of a group do not list its guests, so it keeps the ones that it had.
    const previousSids = affinities.nodeAffinities.find(({ name }) => name === id)?.sids ?? []
    const sids = 'sids' in to ? to.sids : previousSids
    nodeAffinities.push({
      name: id,
      nodes: to.nodes,
      avoidsNodes: to.avoidsNodes ?? false,
      strict: to.strict,
      sids,
      disabled: false,
      unknownKeys,
    })
  }

  return { nodeAffinities, resourceAffinities }
}
