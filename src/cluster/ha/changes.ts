/**
 * Represents edits to Proxmox's high availability (HA) configuration as plain data.
 *
 * The configuration has three kinds of section: resources (the guests that HA manages), affinity rules (since Proxmox
 * VE 9) and groups (before that). A command builds a list of changes, each with one section's settings before (`was`)
 * and after (`to`), and the `ha-config` worker applies them. For example,
 * `{ what: 'rule', id: 'web', was: null, to: {…} }` creates a rule.
 *
 * The list is stored with the queued job, so renaming a key would break jobs that are already in the queue.
 */
import { z } from 'zod'
import type { HaGroup, HaResource, HaRule } from '../../proxmox/port.ts'
import { type Affinities, type HaConfiguration, sortByPriority, toAffinities } from './affinity.ts'

const rankedNodes = z.array(z.object({ node: z.string(), priority: z.int() }))

const ResourceSettings = z.object({
  state: z.enum(['started', 'stopped', 'enabled', 'disabled', 'ignored']),
  maxRestart: z.int(),
  maxRelocate: z.int(),
  /** Only exists since Proxmox VE 9. */
  failback: z.boolean().optional(),
  /** Exists only before Proxmox VE 9. */
  group: z.string().optional(),
  comment: z.string().optional(),
})
export type ResourceSettings = z.infer<typeof ResourceSettings>

/** The settings of an affinity rule. Only the kind `prefer` (a node affinity) has nodes and can be strict. */
const RuleSettings = z.object({
  kind: z.enum(['prefer', 'together', 'apart']),
  sids: z.array(z.string()),
  nodes: rankedNodes,
  strict: z.boolean(),
  /** Set if the node affinity selects all nodes except `nodes`. */
  avoidsNodes: z.literal(true).optional(),
  /** The rule's keys that Quorum doesn't recognize. Omitted if there are none. */
  unknownKeys: z.array(z.string()).optional(),
})
export type RuleSettings = z.infer<typeof RuleSettings>

/** The settings of an HA group before PVE 9, or of a "draft": an empty group that Quorum stores because PVE 9 can't. */
export const GroupSettings = z.object({
  nodes: rankedNodes,
  strict: z.boolean(),
  nofailback: z.boolean(),
  /** Only set on drafts. */
  avoidsNodes: RuleSettings.shape.avoidsNodes,
})
export type GroupSettings = z.infer<typeof GroupSettings>

/**
 * While a node is drained, Quorum turns failback off and records that with a "drain mark" in the comment of the rule or
 * group. This field removes those marks, because the user has now set failback explicitly.
 */
const endsHolds = z
  .object({
    /** The drained nodes whose marks are removed. */
    nodes: z.array(z.string()),
    /** The failback setting that the user chose. */
    failback: z.boolean(),
    /** The comment without the marks. */
    comment: z.string(),
  })
  .optional()

/** Returns the schema of a change to one kind of section. */
function defineChange<Section extends string, Settings extends z.ZodType>(section: Section, settings: Settings) {
  return z.object({
    what: z.literal(section),
    /** The HA ID of a guest, such as `vm:100`, or the name of a rule or group. */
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

/**
 * Extracts the settings of an HA resource.
 * @param hasRules true since Proxmox VE 9, where failback is a setting of the guest instead of its group
 */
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

/** Returns whether two settings objects are deeply equal, regardless of the order of their keys. */
export function areEqual(a: object | null, b: object | null): boolean {
  return JSON.stringify(a, sortKeys) === JSON.stringify(b, sortKeys)
}

function sortKeys(_key: string, value: unknown): unknown {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return value
  return Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)))
}

/** Removes the changes that have no effect. One that only removes drain marks (`endsHolds`) is kept. */
export const withoutUnchanged = (changes: readonly HaChange[]): HaChange[] =>
  changes.filter((change) => !areEqual(change.was, change.to) || 'endsHolds' in change)

/** Computes the rules and managed guests that these changes would result in, so that we can validate them up front. */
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

/** Creates, replaces or deletes one rule or group. Only a rule's settings have `kind` and `sids`. */
function replaceAffinity(affinities: Affinities, { id, to }: RuleChange | GroupChange): Affinities {
  const nodeAffinities = affinities.nodeAffinities.filter(({ name }) => name !== id)
  const resourceAffinities = affinities.resourceAffinities.filter(({ name }) => name !== id)
  if (!to) return { nodeAffinities, resourceAffinities }

  const unknownKeys = 'kind' in to ? (to.unknownKeys ?? []) : []
  if ('kind' in to && to.kind !== 'prefer') {
    resourceAffinities.push({ name: id, kind: to.kind, sids: to.sids, disabled: false, unknownKeys })
  } else {
    // A group's settings don't list its guests, so keep the ones that it had.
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
