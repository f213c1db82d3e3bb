/**
 * Simulates Proxmox's `/cluster` endpoints for the status, log, tasks, datacenter options and next free VMID.
 *
 * Each response reflects the view of the node that handles the request. For example, a node that is cut off from the
 * network lists all others as offline, and an offline node's tasks are the ones that it last reported.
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
  'GET /cluster/status': getStatus,
  'GET /cluster/log': listLogEntries,
  'GET /cluster/tasks': listTasks,
  'GET /cluster/nextid': nextId,
  'GET /cluster/options': readOptions,
  ...replication,
  ...mappings,
  'PUT /cluster/options': writeOptions,
}

function getStatus(ctx: Context): Json {
  // Proxmox takes the members from the running corosync. Without it, a node responds as if it were standalone.
  const corosync = ctx.node.lacksCorosync ? undefined : ctx.config.corosync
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
  // A standalone node has no `cluster` entry.
  if (!corosync) return members

  const { name, nodes } = corosync
  const version = getConfigVersion(corosync)
  const quorate = bit(isQuorate(ctx.sim, ctx.node) && !hasQuorumByLoweredVotes(ctx))
  return [{ id: 'cluster', type: 'cluster', name, version, nodes: nodes.length, quorate }, ...members]
}

/**
 * Returns whether the node lacks a real majority but has had its expected votes set with `pvecm expected`. The API
 * still reports "no quorum" in that case, because its daemons cache the member list by a version number that the
 * command doesn't increase.
 */
function hasQuorumByLoweredVotes({ sim, node }: Context): boolean {
  const { present, configured } = countVotes(sim, node)
  return node.expectedVotes !== undefined && 2 * present <= configured
}

const DEFAULT_LOG_LINES = 50

function listLogEntries(ctx: Context) {
  const canSeeAll = ctx.can('/', 'Sys.Syslog')
  const lines = ctx.config.log.filter((line) => canSeeAll || line.user === authId(ctx.auth))

  const newestFirst = lines.toReversed().sort((a, b) => b.time - a.time)
  return newestFirst.slice(0, ctx.optNum('max') ?? DEFAULT_LOG_LINES).map((line) => ({
    ...line,
    uid: String(line.uid),
    id: `${line.uid}:${line.node}`,
  }))
}

/**
 * Lists the recent tasks of all nodes. Callers without `Sys.Audit` only see their own. A task started with an API token
 * is attributed to the token's user, so a token without that privilege sees no tasks at all.
 */
function listTasks(ctx: Context) {
  const canSeeAll = ctx.can('/', 'Sys.Audit')
  return clusterNodes(ctx.sim, ctx.node).flatMap((node) => {
    // A node only shares a size-limited selection of its tasks. For an offline node, use the list that we last saw.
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

/**
 * Returns the lowest free VMID in the configured range, or checks that the requested `vmid` is free. Nothing is
 * reserved, so two clients can get the same ID.
 */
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

/**
 * The options that are stored as property strings but returned as objects. Each maps to its default key, which may be
 * omitted in the string: for `migration`, `secure` means `type=secure`. An empty string means no default key.
 */
const DEFAULT_KEY_BY_OPTION: Record<string, string> = {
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

/** Options that are visible without `Sys.Audit`, because the web interface needs them for every user. */
const PUBLIC_OPTIONS = new Set(['consent-text', 'console', 'tag-style', 'user-tag-access'])

function readOptions(ctx: Context): Json {
  const mayAudit = ctx.can('/', 'Sys.Audit')
  const options = Object.entries(ctx.config.options).filter(([key]) => mayAudit || PUBLIC_OPTIONS.has(key))

  const parsedOptions = options.map(([key, value]) => {
    const defaultKey = DEFAULT_KEY_BY_OPTION[key]
    return [key, defaultKey === undefined ? value : parseProperties(String(value), defaultKey)]
  })

  const tags = [...ctx.config.guests.values()].flatMap((guest) => splitList(guest.keys.tags))
  const defaults = mayAudit ? { mac_prefix: 'BC:24:11', description: '' } : {}
  return { ...defaults, ...Object.fromEntries(parsedOptions), 'allowed-tags': [...new Set(tags)].sort() }
}

function writeOptions(ctx: Context) {
  const { delete: _, ...options } = ctx.params
  return withCfsLock(ctx, 'file-datacenter_cfg', '', () => {
    for (const key of ctx.list('delete')) delete ctx.config.options[key]
    for (const key of Object.keys(options)) ctx.config.options[key] = ctx.optStr(key) ?? ''
  })
}
