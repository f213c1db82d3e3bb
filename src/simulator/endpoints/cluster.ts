/**
 * Status, log, tasks and options of the cluster, and the next free VMID.
 *
 * The node that is asked answers from its own view. So a node that is cut off lists the others as offline, and the
 * tasks of an offline node are those that it last reported. `nextid` reserves nothing: two clients can get the same
 * VMID (the numeric id of a guest).
 */

import { badParams, fail } from '../base/fault.ts'
import { parseProperties, splitList } from '../base/properties.ts'
import type { Json } from '../base/reply.ts'
import { clusterNodes, isQuorate, seesOnline } from '../model/model.ts'
import { getConfigVersion } from '../model/qdevice.ts'
import { authId } from '../requests/permissions.ts'
import { bit, type Context, type Routes, withCfsLock } from '../requests/router.ts'
import { countVotes } from '../system/paste.ts'
import { selectBroadcastTasks } from '../system/tasks.ts'
import { routes as replication } from './backups/replication.ts'
import { routes as mappings } from './mappings.ts'

export const routes: Routes = {
  'GET /cluster/status': status,
  'GET /cluster/log': log,
  'GET /cluster/tasks': tasks,
  'GET /cluster/nextid': nextId,
  'GET /cluster/options': readOptions,
  ...replication,
  ...mappings,
  'PUT /cluster/options': writeOptions,
}

function status(ctx: Context): Json {
  const { corosync } = ctx.config
  const members = clusterNodes(ctx.sim, ctx.node).map((node) => ({
    id: `node/${node.name}`,
    type: 'node',
    name: node.name,
    nodeid: corosync?.nodes.find((entry) => entry.name === node.name)?.nodeid ?? 0,
    ip: node.ip,
    level: '',
    local: bit(node === ctx.node),
    online: bit(seesOnline(ctx.node, node)),
  }))
  if (!corosync) return members

  const { name, nodes } = corosync
  const version = getConfigVersion(corosync)
  const quorate = bit(isQuorate(ctx.sim, ctx.node) && !hasQuorumByLoweredVotes(ctx))
  return [{ id: 'cluster', type: 'cluster', name, version, nodes: nodes.length, quorate }, ...members]
}

/** The API daemons cache the member list by its version, which `pvecm expected` does not raise: they still say "no quorum". */
function hasQuorumByLoweredVotes({ sim, node }: Context): boolean {
  const { present, configured } = countVotes(sim, node)
  return node.expectedVotes !== undefined && 2 * present <= configured
}

const DEFAULT_LOG_LINES = 50

function log(ctx: Context) {
  const canSeeAll = ctx.can('/', 'Sys.Syslog')
  const lines = ctx.config.log.filter((line) => canSeeAll || line.user === authId(ctx.auth))

  const newestFirst = lines.toReversed().sort((a, b) => b.time - a.time)
  return newestFirst.slice(0, ctx.optNum('max') ?? DEFAULT_LOG_LINES).map((line) => ({
    ...line,
    uid: String(line.uid),
    id: `${line.uid}:${line.node}`,
  }))
}

/** A task of a token counts as one of its user here, so a token that may not audit sees none, not even its own. */
function tasks(ctx: Context) {
  const canSeeAll = ctx.can('/', 'Sys.Audit')
  return clusterNodes(ctx.sim, ctx.node).flatMap((node) => {
    const lastKnown = seesOnline(ctx.node, node) ? undefined : ctx.config.lastTasks.get(node.name)
    return selectBroadcastTasks(lastKnown ?? node.tasks)
      .toReversed()
      .filter((task) => canSeeAll || task.user === authId(ctx.auth))
      .map((task) => {
        const { upid, type, id, user, tokenid, starttime } = task
        const base = { upid, type, id, user, tokenid, starttime, node: task.node }
        if (task.endtime === undefined) return { ...base, pid: task.pid }
        return { ...base, endtime: task.endtime, status: task.exitstatus, saved: '1' }
      })
  })
}

function nextId(ctx: Context) {
  const { guests, options } = ctx.config
  const requestedVmid = ctx.optNum('vmid')
  if (requestedVmid !== undefined) {
    if (guests.has(requestedVmid)) throw badParams({ vmid: `VM ${requestedVmid} already exists` })
    return String(requestedVmid)
  }

  const range = parseProperties(String(options['next-id'] ?? ''))
  const lower = Number(range.lower ?? 100)
  const upper = Number(range.upper ?? 1_000_000)
  for (let vmid = lower; vmid < upper; vmid += 1) if (!guests.has(vmid)) return String(vmid)
  throw fail(`unable to get any free VMID in range [${lower}, ${upper - 1}]`)
}

/** The options that the API returns as objects, each with the key that may be left out of its text. */
const STRUCTURED: Record<string, string> = {
  bwlimit: '',
  crs: '',
  ha: '',
  location: '',
  migration: 'type',
  'next-id': '',
  notify: '',
  replication: '',
  'tag-style': '',
  u2f: '',
  'user-tag-access': '',
  webauthn: '',
}

/** The web interface needs these for every user. */
const OPEN_OPTIONS = new Set(['consent-text', 'console', 'tag-style', 'user-tag-access'])

function readOptions(ctx: Context): Json {
  const mayAudit = ctx.can('/', 'Sys.Audit')
  const options = Object.entries(ctx.config.options).filter(([key]) => mayAudit || OPEN_OPTIONS.has(key))

  const shown = options.map(([key, value]) => {
    const defaultKey = STRUCTURED[key]
    return [key, defaultKey === undefined ? value : parseProperties(String(value), defaultKey)]
  })

  const tags = [...ctx.config.guests.values()].flatMap((guest) => splitList(guest.keys.tags))
  const defaults = mayAudit ? { mac_prefix: 'BC:24:11', description: '' } : {}
  return { ...defaults, ...Object.fromEntries(shown), 'allowed-tags': [...new Set(tags)].sort() }
}

function writeOptions(ctx: Context) {
  const { delete: _, ...options } = ctx.params
  return withCfsLock(ctx, 'file-datacenter_cfg', '', () => {
    for (const key of ctx.list('delete')) delete ctx.config.options[key]
    for (const key of Object.keys(options)) ctx.config.options[key] = ctx.optStr(key) ?? ''
  })
}
