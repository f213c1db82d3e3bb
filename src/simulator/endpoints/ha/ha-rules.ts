/**
 * Simulates the `/cluster/ha/rules` endpoints of Proxmox VE 9, which tell high availability (HA) where to run guests.
 * Based on `ha.jsonl.gz` and `err.jsonl.gz` in `test/recordings`.
 *
 * - A node affinity rule lists the nodes that some guests prefer or, with `affinity: negative`, avoid.
 * - A resource affinity rule keeps guests together or apart.
 *
 * Saving a rule fails if it contradicts the others. A rule that only becomes contradictory later stays in the list with
 * an `errors` field, and HA ignores it.
 */

import { fail, PveFault } from '../../base/fault.ts'
import { splitList } from '../../base/properties.ts'
import type { Json } from '../../base/reply.ts'
import { parseNodes, rulesDigest } from '../../ha/config.ts'
import { ruleFaults } from '../../ha/feasibility.ts'
import { withGroupsAsRules } from '../../ha/group-migration.ts'
import type { ConfigKeys } from '../../model/guests.ts'
import type { HaRule } from '../../model/ha.ts'
import { clusterNodes } from '../../model/model.ts'
import { type Context, checkDigest, checkQuorum, type Routes, requireEntry } from '../../requests/router.ts'
import { type Options, readKeys, updatedKeys, withHaLock } from './ha-sections.ts'

export const routes: Routes = {
  'GET /cluster/ha/rules': listRules,
  'POST /cluster/ha/rules': createRule,
  'GET /cluster/ha/rules/{rule}': readRule,
  'PUT /cluster/ha/rules/{rule}': updateRule,
  'DELETE /cluster/ha/rules/{rule}': deleteRule,
}

const OPTIONS: Record<HaRule['type'], Options> = {
  'node-affinity': {
    resources: 'required',
    nodes: 'required',
    affinity: 'optional',
    strict: 'optional',
    disable: 'optional',
    comment: 'optional',
  },
  'resource-affinity': { resources: 'required', affinity: 'required', disable: 'optional', comment: 'optional' },
}

/**
 * Returns the errors of each invalid rule, by rule name. Like Proxmox, we take the nodes from the HA manager's status,
 * which has none until there is a master.
 */
const findRuleFaults = ({ config }: Context, rules: Iterable<HaRule>) =>
  ruleFaults(rules, Object.keys(config.ha.manager.node_status))

function listRules(ctx: Context) {
  const type = ctx.optStr('type')
  const resource = ctx.optStr('resource')
  return allRules(ctx)
    .filter((rule) => type === undefined || rule.type === type)
    .filter(({ resources }) => resource === undefined || splitList(resources).includes(resource))
}

/** Formats all rules, including those derived from HA groups. `errors` says why the manager ignores a rule. */
function allRules(ctx: Context): Record<string, Json | undefined>[] {
  const rules = withGroupsAsRules(ctx.config.ha)
  const faultsByRule = findRuleFaults(ctx, rules.values())
  const digest = rulesDigest(ctx.config)

  return [...rules.values()].map(({ rule, type, order, keys }) => ({
    ...keys,
    rule,
    type,
    order,
    digest,
    errors: faultsByRule.get(rule),
  }))
}

function readRule(ctx: Context): Json {
  const name = ctx.str('rule')
  const found = allRules(ctx).find(({ rule }) => rule === name)
  if (!found) throw fail(`no such ha rule '${name}'`)
  return found
}

function createRule(ctx: Context) {
  checkQuorum(ctx)
  const name = ctx.str('rule')
  const type = ctx.str('type') as HaRule['type']
  checkMigrated(ctx, 'create')

  return withHaLock(ctx, 'create ha rule failed: ', () => {
    const { rules } = ctx.config.ha
    if (rules.has(name)) throw fail(`HA rule '${name}' already defined`)
    saveRule(ctx, { rule: name, type, order: rules.size + 1, keys: readKeys(ctx, OPTIONS[type]) })
  })
}

function updateRule(ctx: Context) {
  const name = ctx.str('rule')
  checkMigrated(ctx, 'update')

  return withHaLock(ctx, 'update HA rules failed: ', () => {
    checkDigest(ctx, rulesDigest(ctx.config))
    const existing = requireEntry(ctx.config.ha.rules, name, `HA rule '${name}' does not exist`)
    if (existing.type !== ctx.str('type')) throw fail(`unexpected property 'type'`)
    saveRule(ctx, { ...existing, keys: updatedKeys(ctx, existing.keys, OPTIONS[existing.type]) })
  })
}

function checkMigrated({ config }: Context, action: 'create' | 'update') {
  if (config.ha.groups.size > 0) throw fail(`cannot ${action} ha rule: ha groups have not been migrated yet`)
}

/** Formats the lists as Proxmox stores them: comma-separated, and with the resources sorted and deduplicated. */
function normalizeLists(keys: ConfigKeys): ConfigKeys {
  const normalized = { ...keys }
  if (keys.resources !== undefined) normalized.resources = [...new Set(splitList(keys.resources))].sort().join(',')
  if (keys.nodes !== undefined) normalized.nodes = splitList(keys.nodes).join(',')
  return normalized
}

/** Stores the rule. Throws unless its resources and nodes exist and it is compatible with the other rules. */
function saveRule(ctx: Context, rule: HaRule) {
  const { resources, rules } = ctx.config.ha
  const unmanaged = splitList(ctx.params.resources).filter((sid) => !resources.has(sid))
  if (unmanaged.length > 0) throw fail(`cannot use unmanaged resource(s) ${unmanaged.sort().join(', ')}.`)

  const members = clusterNodes(ctx.sim, ctx.node).map(({ name }) => name)
  const unknown = [...parseNodes(ctx.params.nodes).keys()].filter((node) => !members.includes(node))
  if (unknown.length > 0) throw fail(`cannot use non-existent node(s) ${unknown.sort().join(', ')}.`)

  const otherRules = [...rules.values()].filter((other) => other.rule !== rule.rule)
  const faults = findRuleFaults(ctx, [...otherRules, rule]).get(rule.rule)
  if (faults) {
    const errors = Object.fromEntries(Object.entries(faults).map(([key, texts]) => [key, texts.join(', ')]))
    throw new PveFault(400, `Rule '${rule.rule}' is invalid.`, { errors })
  }

  rules.set(rule.rule, { ...rule, keys: normalizeLists(rule.keys) })
}

/** Deletes a rule and renumbers the rest. As in Proxmox, deleting an unknown rule succeeds too. */
function deleteRule(ctx: Context) {
  return withHaLock(ctx, 'delete ha rule failed: ', () => {
    const { rules } = ctx.config.ha
    rules.delete(ctx.str('rule'))
    for (const [index, rule] of [...rules.values()].entries()) rule.order = index + 1
  })
}
