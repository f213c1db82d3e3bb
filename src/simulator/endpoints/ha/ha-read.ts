/**
 * Simulates the endpoints that report the status of high availability (HA). The texts come from `Status.pm` in
 * pve-ha-manager and from `test/recordings/ha.jsonl.gz`.
 *
 * The cluster resource manager (CRM, or "master") and each node's local resource manager (LRM) write their state to
 * files in `/etc/pve`. These endpoints only format those files and never query a daemon. So the only sign of a dead
 * daemon is an old timestamp, and a node without quorum responds with status 200 and outdated data.
 *
 * A "service" is a guest that HA manages, identified by a `sid` such as `vm:100`. Its `crm_state` is the manager's
 * internal state, and its `state` is the label that the web interface shows.
 */

import type { Json } from '../../base/reply.ts'
import { needsAgent } from '../../ha/lrm.ts'
import { requestedState } from '../../ha/service-states.ts'
import type { HaLrmStatus, HaResource, HaService } from '../../model/ha.ts'
import { isQuorate, runsPve9 } from '../../model/model.ts'
import { bit, type Context, type Routes } from '../../requests/router.ts'

export const routes: Routes = {
  'GET /cluster/ha'(ctx) {
    const ids = ['status', 'resources', 'groups']
    if (runsPve9(ctx)) ids.push('rules')
    return ids.map((id) => ({ id }))
  },
  'GET /cluster/ha/status'(ctx) {
    const names = ['current', 'manager_status']
    if (runsPve9(ctx)) names.push('disarm-ha', 'arm-ha')
    return names.map((name) => ({ name }))
  },
  'GET /cluster/ha/status/current': currentStatus,
  'GET /cluster/ha/status/manager_status': managerStatus,
}

/** The age above which the timestamp of a CRM or LRM is considered stale. */
const STALE_AFTER_SECONDS = 30
/** How far such a timestamp may be in the future before it is reported as time drift. */
const MAX_DRIFT_SECONDS = 2

function currentStatus(ctx: Context) {
  const { manager } = ctx.config.ha
  const entries: Json[] = [quorumEntry(ctx)]
  if (manager.master_node !== undefined && manager.timestamp !== undefined) entries.push(masterEntry(ctx))
  if (runsPve9(ctx)) entries.push(fencingEntry(ctx))
  for (const node of Object.keys(manager.node_status).sort()) entries.push(lrmEntry(ctx, node))

  const managedSids = Object.keys(manager.service_status ?? {}).sort()
  // These resources are configured, but the manager hasn't picked them up yet.
  const queuedSids = [...ctx.config.ha.resources.keys()].filter((sid) => !managedSids.includes(sid)).sort()
  for (const sid of [...managedSids, ...queuedSids]) entries.push(serviceEntry(ctx, sid))
  return entries
}

function quorumEntry(ctx: Context) {
  const quorate = isQuorate(ctx.sim, ctx.node)
  const status = quorate ? 'OK' : `No quorum on node '${ctx.node.name}'!`
  return { id: 'quorum', type: 'quorum', node: ctx.node.name, status, quorate: bit(quorate) }
}

/** Returns a timestamp's age by the responding node's clock, although another node's clock may have written it. */
const measureAge = ({ now, node }: Context, timestamp: number) => now + (node.clockAhead ?? 0) - timestamp

function isFresh(ctx: Context, timestamp: number | undefined) {
  if (timestamp === undefined) return false
  const age = measureAge(ctx, timestamp)
  return age <= STALE_AFTER_SECONDS && -age <= MAX_DRIFT_SECONDS
}

/** Returns the disarm state, or `undefined` if HA isn't disarmed. Releases before Proxmox VE 9 can't disarm it. */
const findDisarmState = (ctx: Context) => (runsPve9(ctx) ? ctx.config.ha.manager.disarm : undefined)

function masterEntry(ctx: Context) {
  const { manager, resources } = ctx.config.ha
  const { master_node: node = '', timestamp = 0 } = manager
  const disarm = findDisarmState(ctx)

  const isIdle = isQuorate(ctx.sim, ctx.node) && resources.size === 0
  const state = describeAge(ctx, timestamp, { fresh: 'active', stale: isIdle ? 'idle' : STALE_TEXT })
  const disarmNote = disarm ? ` - ${disarm.state}, resource mode: ${disarm.mode}` : ''
  const status = `${node} (${state}, ${localtime(timestamp)})${disarmNote}`
  return { id: 'master', type: 'master', node, status, timestamp }
}

const STALE_TEXT = 'old timestamp - dead?'

/** Returns the `fresh` or `stale` text depending on the timestamp's age, or a warning if it is in the future. */
function describeAge(ctx: Context, timestamp: number, texts: { fresh: string; stale: string }) {
  const age = measureAge(ctx, timestamp)
  if (-age > MAX_DRIFT_SECONDS) return 'detected time drift!'
  return age > STALE_AFTER_SECONDS ? texts.stale : texts.fresh
}

/** Formats a Unix timestamp like Perl's `localtime`, but in UTC: `Sun Nov 22 21:18:12 2026`. */
export function localtime(seconds: number) {
  const utc = new Date(seconds * 1000).toUTCString()
  // Take apart a string such as `Sun, 22 Nov 2026 21:18:12 GMT`.
  const [, day = '', date = '', month = '', year = '', time = ''] = /^(\w+), (\d+) (\w+) (\d+) ([\d:]+)/.exec(utc) ?? []
  return `${day} ${month} ${String(Number(date)).padStart(2)} ${time} ${year}`
}

function fencingEntry(ctx: Context) {
  const { manager } = ctx.config.ha
  const disarm = findDisarmState(ctx)
  const node = manager.master_node ?? ctx.node.name
  const base = { id: 'fencing', type: 'fencing', node }

  if (disarm) {
    const watchdog = disarm.state === 'disarmed' ? 'released' : 'active'
    const status = `${disarm.state}, resource mode: ${disarm.mode} (CRM watchdog ${watchdog})`
    return { ...base, status, 'armed-state': disarm.state, resource_mode: disarm.mode }
  }
  if (isFresh(ctx, manager.timestamp)) {
    return { ...base, status: 'armed (CRM watchdog active)', 'armed-state': 'armed' }
  }
  return { ...base, status: 'standby (CRM watchdog standby)', 'armed-state': 'standby' }
}

function lrmEntry(ctx: Context, node: string) {
  const lrm = ctx.config.ha.lrm.get(node)
  const base = { id: `lrm:${node}`, type: 'lrm', node }
  if (!lrm?.timestamp) return { ...base, status: `${node} (unable to read lrm status)` }

  const watchdog = runsPve9(ctx) ? `, watchdog ${lrmWatchdog(ctx, lrm)}` : ''
  const status = `${node} (${lrmState(ctx, lrm, node)}${watchdog}, ${localtime(lrm.timestamp)})`
  return { ...base, status, timestamp: lrm.timestamp }
}

/** Returns an LRM's state for display. Its `mode` is shown unless that is `active`, in which case its `state` is. */
function lrmState(ctx: Context, lrm: HaLrmStatus, node: string) {
  const hidesAge = lrm.mode === 'maintenance' || (lrm.mode === 'disarm' && runsPve9(ctx))
  if (hidesAge) return `${lrm.mode} mode`
  if (lrm.mode !== 'active') return describeAge(ctx, lrm.timestamp, { fresh: `${lrm.mode} mode`, stale: STALE_TEXT })

  // An LRM without services doesn't take its lock, so waiting for the lock means that it is idle.
  const isIdle = lrm.state === 'wait_for_agent_lock' && !hasServices(ctx, node)
  return describeAge(ctx, lrm.timestamp, { fresh: isIdle ? 'idle' : lrm.state, stale: STALE_TEXT })
}

function lrmWatchdog(ctx: Context, lrm: HaLrmStatus) {
  if (lrm.mode === 'disarm') return 'released'
  const hasLock = lrm.state === 'active' || lrm.state === 'maintenance'
  return hasLock && isFresh(ctx, lrm.timestamp) ? 'active' : 'standby'
}

/** Returns whether the node has services that keep its LRM from being idle. */
function hasServices(ctx: Context, node: string) {
  const services = Object.values(ctx.config.ha.manager.service_status ?? {})
  if (runsPve9(ctx)) return services.some((service) => needsAgent(service, node))
  return services.some((service) => service.node === node && service.state !== 'stopped' && service.state !== 'freeze')
}

function serviceEntry(ctx: Context, sid: string) {
  const { ha, guests } = ctx.config
  const resource = ha.resources.get(sid)
  const service = ha.manager.service_status?.[sid]
  const vmid = Number(sid.split(':')[1])
  const node = service?.node ?? guests.get(vmid)?.node
  const state = verboseState(ctx, sid, resource, service)

  const entry = {
    id: `service:${sid}`,
    type: 'service',
    sid,
    node: node ?? '---',
    state,
    status: `${sid} (${node ?? '---'}, ${state})`,
    crm_state: service?.state,
  }
  return resource ? { ...entry, ...resourceDefaults(ctx, resource) } : entry
}

function resourceDefaults(ctx: Context, resource: HaResource) {
  const { keys } = resource
  return {
    request_state: requestedState(resource),
    max_restart: keys.max_restart ?? 1,
    max_relocate: keys.max_relocate ?? 1,
    failback: runsPve9(ctx) ? (keys.failback ?? 1) : undefined,
    group: keys.group,
    comment: keys.comment,
  }
}

/** Returns the service's state as the web interface shows it. The first matching rule wins. */
function verboseState(ctx: Context, sid: string, resource: HaResource | undefined, service: HaService | undefined) {
  if (!resource) return 'deleting'
  const requested = requestedState(resource)
  if (requested === 'ignored') return 'ignored'

  if (!ctx.config.guests.has(Number(sid.split(':')[1]))) return 'not found'
  if (!service) return 'queued'
  if (findDisarmState(ctx)?.mode === 'ignore') return 'ignore'

  if (service.state === 'stopped' && requested === 'started') return 'starting'
  if (service.state === 'stopped' && requested === 'disabled') return 'disabled'
  // The manager sets `running` once the node's LRM has confirmed the start.
  if (service.state === 'started' && service.running !== 1) return 'starting'
  if (service.state === 'started' && (requested === 'stopped' || requested === 'disabled')) return 'stopping'
  if (service.state === 'error' && requested === 'disabled') return 'clearing error flag'
  return service.state
}

function managerStatus(ctx: Context): Json {
  const { manager, lrm } = ctx.config.ha
  const nodes = Object.keys(manager.node_status).filter((node) => lrm.has(node))
  return {
    manager_status: structuredClone(manager) as unknown as Json,
    quorum: { node: ctx.node.name, quorate: isQuorate(ctx.sim, ctx.node) ? '1' : '0' },
    lrm_status: nodes.length === 0 ? undefined : Object.fromEntries(nodes.map((node) => [node, { ...lrm.get(node)! }])),
  }
}
