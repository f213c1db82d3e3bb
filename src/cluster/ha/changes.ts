import { z } from 'zod'
import type { HaGroup, HaResource, HaRule } from '../../proxmox/port.ts'
import { type Affinities, affinitiesOf, type HaConfiguration, ranked } from './affinity.ts'

const nodes = z.array(z.object({ node: z.string(), priority: z.int() }))

/** HA settings of a guest. */
const ResourceSettings = z.object({
  state: z.enum(['started', 'stopped', 'enabled', 'disabled', 'ignored']),
  maxRestart: z.int(),
  maxRelocate: z.int(),
  /** Since 9.0. */
  failback: z.boolean().optional(),
  /** Before 9.0. */
  group: z.string().optional(),
  comment: z.string().optional(),
})
export type ResourceSettings = z.infer<typeof ResourceSettings>

/** Settings of an affinity rule. Only `prefer`, a node affinity, has nodes and may be strict. */
const RuleSettings = z.object({
  kind: z.enum(['prefer', 'together', 'apart']),
  sids: z.array(z.string()),
  nodes,
  strict: z.boolean(),
})
export type RuleSettings = z.infer<typeof RuleSettings>

/** Settings of an HA group, before PVE 9. */
export const GroupSettings = z.object({ nodes, strict: z.boolean(), nofailback: z.boolean() })
export type GroupSettings = z.infer<typeof GroupSettings>

/**
 * `id` is `vm:100`, or the name of the rule or group. `was`: the settings before the change; null: it did not exist. `to`:
 * those after it; null: it is removed.
 */
const changeOf = <W extends string, S extends z.ZodType>(what: W, settings: S) =>
  z.object({ what: z.literal(what), id: z.string(), was: settings.nullable(), to: settings.nullable() })

/** A change to one section of the HA configuration. */
export const HaChange = z.discriminatedUnion('what', [
  changeOf('resource', ResourceSettings),
  changeOf('rule', RuleSettings),
  changeOf('group', GroupSettings),
])
export type HaChange = z.infer<typeof HaChange>

/** @param hasRules Proxmox VE 9 or newer, where failback is a setting of the guest and no longer of its group */
export const settingsOf = (
  { state, maxRestart, maxRelocate, failback, group, comment }: Omit<HaResource, 'sid'>,
  hasRules: boolean,
): ResourceSettings => ({
  state,
  maxRestart,
  maxRelocate,
  ...(hasRules ? { failback } : {}),
  ...(group === undefined ? {} : { group }),
  ...(comment === undefined ? {} : { comment }),
})

export function ruleSettings({
  type,
  affinity,
  resources,
  nodes,
  strict,
}: Omit<HaRule, 'disabled' | 'errors'>): RuleSettings {
  const sids = resources.toSorted()
  if (type === 'node-affinity') return { kind: 'prefer', sids, nodes: ranked(nodes), strict }
  return { kind: affinity === 'negative' ? 'apart' : 'together', sids, nodes: [], strict: false }
}

export const groupSettings = ({ nodes, restricted, nofailback }: HaGroup): GroupSettings => ({
  nodes: ranked(nodes),
  strict: restricted,
  nofailback,
})

/** Compares settings, whatever the order of their keys. */
export const areEqual = (a: object | null, b: object | null): boolean => sortedJson(a) === sortedJson(b)

const sortedJson = (value: object | null): string =>
  JSON.stringify(value, (_, inner) =>
    inner && typeof inner === 'object' && !Array.isArray(inner)
      ? Object.fromEntries(Object.entries(inner).sort(([a], [b]) => (a < b ? -1 : 1)))
      : inner,
  )

/** Leaves out changes after which everything is as before. */
export const withoutUnchanged = (changes: readonly HaChange[]): HaChange[] =>
  changes.filter(({ was, to }) => !areEqual(was, to))

/** The guests and rules as they will be after these changes, to check them before anything is sent. */
export function applyChanges(
  configuration: HaConfiguration,
  changes: readonly HaChange[],
): { affinities: Affinities; managed: string[] } {
  let { nodeAffinities, resourceAffinities } = affinitiesOf(configuration)
  const managed = new Set(configuration.managed.map(({ sid }) => sid))
  for (const { what, id, to, was } of changes) {
    if (what === 'resource') {
      if (to) managed.add(id)
      else managed.delete(id)
      if (was?.group === to?.group) continue
      nodeAffinities = nodeAffinities.map((one) => {
        const others = one.sids.filter((sid) => sid !== id)
        return { ...one, sids: one.name === to?.group ? [...others, id].sort() : others }
      })
      continue
    }
    const before = nodeAffinities.find(({ name }) => name === id)
    nodeAffinities = nodeAffinities.filter(({ name }) => name !== id)
    resourceAffinities = resourceAffinities.filter(({ name }) => name !== id)
    if (!to) continue
    if ('kind' in to && to.kind !== 'prefer') {
      resourceAffinities = [...resourceAffinities, { name: id, kind: to.kind, sids: to.sids, disabled: false }]
      continue
    }
    const sids = 'sids' in to ? to.sids : (before?.sids ?? [])
    nodeAffinities = [...nodeAffinities, { name: id, nodes: to.nodes, strict: to.strict, sids, disabled: false }]
  }
  return { affinities: { nodeAffinities, resourceAffinities }, managed: [...managed].sort() }
}
