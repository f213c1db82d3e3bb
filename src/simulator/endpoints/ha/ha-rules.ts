/** `/cluster/ha/rules`, since 9.0: node and resource affinity; test/recordings/ha.jsonl.gz, err.jsonl.gz. */

import { fail, PveFault } from '../../fault.ts'
import { parseNodes, rulesDigest } from '../../ha/config.ts'
import { ruleFaults } from '../../ha/feasibility.ts'
import type { ConfigKeys } from '../../model/guests.ts'
import type { HaRule } from '../../model/ha.ts'
import { clusterNodes } from '../../model.ts'
import { splitList } from '../../properties.ts'
import { type Context, checkDigest, checkQuorum, type Json, type Routes, requireEntry } from '../../router.ts'
import { keysIn, type Options, updatedKeys, withHaLock } from './ha-sections.ts'

export const routes: Routes = {
  'GET /cluster/ha/rules': list,
  'POST /cluster/ha/rules': create,
  'GET /cluster/ha/rules/{rule}': read,
  'PUT /cluster/ha/rules/{rule}': update,
  'DELETE /cluster/ha/rules/{rule}': remove,
}

const OPTIONS: Record<HaRule['type'], Options> = {
  'node-affinity': {
    ...{ resources: 'required', nodes: 'required' },
    ...{ strict: 'optional', disable: 'optional', comment: 'optional' },
  },
  'resource-affinity': { resources: 'required', affinity: 'required', disable: 'optional', comment: 'optional' },
}

const rulesOf = (ctx: Context) => ctx.config.ha.rules

/** Proxmox counts the nodes in the manager's status, so none before there is a master. */
const faultsAmong = ({ config }: Context, rules: Iterable<HaRule>) =>
  ruleFaults(rules, Object.keys(config.ha.manager.node_status).length)

function list(ctx: Context) {
  const type = ctx.optStr('type')
  const resource = ctx.optStr('resource')
  return allRules(ctx)
    .filter((rule) => type === undefined || rule.type === type)
    .filter(({ resources }) => resource === undefined || splitList(resources).includes(resource))
}

/** `errors` says why the manager ignores a rule. */
function allRules(ctx: Context): Record<string, Json | undefined>[] {
  const faults = faultsAmong(ctx, rulesOf(ctx).values())
  const digest = rulesDigest(ctx.config)
  return [...rulesOf(ctx).values()].map(({ rule, type, order, keys }) => {
    const resources = faults.get(rule)
    return { ...keys, rule, type, order, digest, errors: resources && { resources } }
  })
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
    if (rulesOf(ctx).has(name)) throw fail(`HA rule '${name}' already defined`)
    saveRule(ctx, { rule: name, type, order: rulesOf(ctx).size + 1, keys: keysIn(ctx, OPTIONS[type]) })
  })
}

function update(ctx: Context) {
  const name = ctx.str('rule')
  checkMigrated(ctx, 'update')
  return withHaLock(ctx, 'update HA rules failed: ', () => {
    checkDigest(ctx, rulesDigest(ctx.config))
    const old = requireEntry(rulesOf(ctx), name, `HA rule '${name}' does not exist`)
    if (old.type !== ctx.str('type')) throw fail(`unexpected property 'type'`)
    saveRule(ctx, { ...old, keys: updatedKeys(ctx, old.keys, OPTIONS[old.type]) })
  })
}

function checkMigrated({ config }: Context, doing: 'create' | 'update') {
  if (config.ha.groups.size > 0) throw fail(`cannot ${doing} ha rule: ha groups have not been migrated yet`)
}

/** Lists as Proxmox writes them. */
const normalized = (keys: ConfigKeys): ConfigKeys => ({
  ...keys,
  ...(keys.resources === undefined ? {} : { resources: [...new Set(splitList(keys.resources))].sort().join(',') }),
  ...(keys.nodes === undefined ? {} : { nodes: splitList(keys.nodes).join(',') }),
})

/** Throws unless the resources and nodes exist and the rule is compatible with the others. */
function saveRule(ctx: Context, rule: HaRule) {
  const { resources } = ctx.config.ha
  const unmanaged = splitList(ctx.params.resources).filter((sid) => !resources.has(sid))
  if (unmanaged.length > 0) throw fail(`cannot use unmanaged resource(s) ${unmanaged.sort().join(', ')}.`)
  const members = clusterNodes(ctx.sim, ctx.node).map(({ name }) => name)
  const unknown = [...parseNodes(ctx.params.nodes).keys()].filter((node) => !members.includes(node))
  if (unknown.length > 0) throw fail(`cannot use non-existent node(s) ${unknown.sort().join(', ')}.`)
  const others = [...rulesOf(ctx).values()].filter((other) => other.rule !== rule.rule)
  const why = faultsAmong(ctx, [...others, rule]).get(rule.rule)
  if (why) throw new PveFault(400, `Rule '${rule.rule}' is invalid.`, { errors: { resources: why.join(', ') } })
  rulesOf(ctx).set(rule.rule, { ...rule, keys: normalized(rule.keys) })
}

/** Proxmox answers 200 for an unknown rule too. */
function remove(ctx: Context) {
  return withHaLock(ctx, 'delete ha rule failed: ', () => {
    rulesOf(ctx).delete(ctx.str('rule'))
    for (const [index, rule] of [...rulesOf(ctx).values()].entries()) rule.order = index + 1
  })
}
