/**
 * `/cluster/ha/rules`: the node and resource affinity rules of Proxmox VE 9. Recorded in test/recordings/ha.jsonl.gz
 * and err.jsonl.gz.
 *
 * A node affinity rule says on which nodes high availability (HA) prefers to run some guests, or with `affinity:
 * negative` which nodes they avoid. A resource affinity rule keeps guests together or apart. A rule that contradicts
 * the others is refused when it is saved. One that becomes contradictory later stays in the list with `errors`, and HA
 * ignores it.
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
  'GET /cluster/ha/rules': list,
  'POST /cluster/ha/rules': create,
  'GET /cluster/ha/rules/{rule}': read,
  'PUT /cluster/ha/rules/{rule}': update,
  'DELETE /cluster/ha/rules/{rule}': remove,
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

/** Proxmox counts the nodes in the manager's status, so none before there is a master. */
const findRuleFaults = ({ config }: Context, rules: Iterable<HaRule>) =>
  ruleFaults(rules, Object.keys(config.ha.manager.node_status))

function list(ctx: Context) {
  const type = ctx.optStr('type')
  const resource = ctx.optStr('resource')
  return allRules(ctx)
    .filter((rule) => type === undefined || rule.type === type)
    .filter(({ resources }) => resource === undefined || splitList(resources).includes(resource))
}

/** `errors` says why the manager ignores a rule. */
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

function read(ctx: Context): Json {
  const name = ctx.str('rule')
  const found = allRules(ctx).find(({ rule }) => rule === name)
  if (!found) throw fail(`no such ha rule '${name}'`)
  return found
}

function create(ctx: Context) {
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

function update(ctx: Context) {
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

/** Proxmox writes both lists with commas, and the resources sorted and without repetitions. */
function normalizeLists(keys: ConfigKeys): ConfigKeys {
  const normalized = { ...keys }
  if (keys.resources !== undefined) normalized.resources = [...new Set(splitList(keys.resources))].sort().join(',')
  if (keys.nodes !== undefined) normalized.nodes = splitList(keys.nodes).join(',')
  return normalized
}

/** Throws unless the resources and nodes exist and the rule is compatible with the others. */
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

/** Proxmox answers 200 for an unknown rule too. */
function remove(ctx: Context) {
  return withHaLock(ctx, 'delete ha rule failed: ', () => {
    const { rules } = ctx.config.ha
    rules.delete(ctx.str('rule'))
    for (const [index, rule] of [...rules.values()].entries()) rule.order = index + 1
  })
}
