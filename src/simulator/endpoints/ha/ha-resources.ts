/**
 * Simulates the `/cluster/ha/resources` endpoints, which put guests under high availability (HA), and the endpoints
 * that send a command to HA's cluster resource manager (CRM). Based on `ha.jsonl.gz` and `err.jsonl.gz` in
 * `test/recordings`. A resource is identified by its service ID (`sid`), such as `vm:100`.
 *
 * These endpoints only change the configuration or queue a command. Nothing happens to the guest until the CRM's next
 * round (see `ha/manager.ts`). For example, a migration that a rule forbids still gets a 200 response.
 */

import { fail } from '../../base/fault.ts'
import type { Json } from '../../base/reply.ts'
import { dropFromRules, resourcesDigest } from '../../ha/config.ts'
import { readRules } from '../../ha/rules.ts'
import { noteHaRequest } from '../../harm/addresses.ts'
import { type HaResource, isHaManaged } from '../../model/ha.ts'
import { runsPve9 } from '../../model/model.ts'
import { type Context, checkDigest, checkQuorum, type Routes, requireEntry } from '../../requests/router.ts'
import { type Options, readKeys, sidParam, updatedKeys, withHaLock } from './ha-sections.ts'

export const routes: Routes = {
  'GET /cluster/ha/resources': listResources,
  'POST /cluster/ha/resources': createResource,
  'GET /cluster/ha/resources/{sid}': readResource,
  'PUT /cluster/ha/resources/{sid}': updateResource,
  'DELETE /cluster/ha/resources/{sid}': deleteResource,
  'POST /cluster/ha/resources/{sid}/migrate': (ctx) => requestMove(ctx, 'migrate'),
  'POST /cluster/ha/resources/{sid}/relocate': (ctx) => requestMove(ctx, 'relocate'),
  'POST /cluster/ha/status/disarm-ha': (ctx) => sendCommand(ctx, `disarm-ha ${ctx.str('resource-mode')}`),
  'POST /cluster/ha/status/arm-ha': (ctx) => sendCommand(ctx, 'arm-ha'),
}

const OPTIONS: Options = {
  state: 'optional',
  group: 'optional',
  max_restart: 'optional',
  max_relocate: 'optional',
  failback: 'optional',
  comment: 'optional',
}

/** Returns whether rules have replaced HA groups: the node runs Proxmox VE 9 and no unmigrated groups are left. */
export const hasOnlyRules = (ctx: Context) => runsPve9(ctx) && ctx.config.ha.groups.size === 0

function requireResource(ctx: Context) {
  const { sid } = sidParam(ctx)
  return requireEntry(ctx.config.ha.resources, sid, `no such resource '${sid}'`)
}

const showResource = (ctx: Context, { sid, type, keys }: HaResource, digest = resourcesDigest(ctx.config)) => ({
  ...keys,
  group: hasOnlyRules(ctx) ? undefined : keys.group,
  sid,
  type,
  digest,
})

function listResources(ctx: Context) {
  const type = ctx.optStr('type')
  const digest = resourcesDigest(ctx.config)
  return [...ctx.config.ha.resources.values()]
    .filter((resource) => type === undefined || resource.type === type)
    .map((resource) => ({ ...showResource(ctx, resource, digest), errors: findGroupError(ctx, resource) }))
}

/** Returns the `errors` field for a resource whose group doesn't exist, and `undefined` otherwise. */
function findGroupError(ctx: Context, { keys: { group } }: HaResource) {
  if (group === undefined || hasOnlyRules(ctx) || ctx.config.ha.groups.has(String(group))) return undefined
  return { group: `group '${group}' does not exist` }
}

function readResource(ctx: Context) {
  return showResource(ctx, requireResource(ctx))
}

function createResource(ctx: Context) {
  checkQuorum(ctx)
  const resource = readNewResource(ctx)

  return withHaLock(ctx, 'create resource failed: ', () => {
    const { resources } = ctx.config.ha
    if (resources.has(resource.sid)) throw fail(`resource ID '${resource.sid}' already defined`)
    resources.set(resource.sid, resource)
    noteHaRequest(ctx, Number(sidParam(ctx).name))
  })
}

/**
 * Validates the request and builds the resource. Templates are accepted: the CRM only finds out later that they can't
 * start.
 */
function readNewResource(ctx: Context): HaResource {
  const { sid, type, name } = sidParam(ctx)
  if ((ctx.optStr('type') ?? type) !== type) throw fail('types does not match')
  // Reject `group` if groups have been replaced by rules. Unlike an update, this accepts a group that doesn't exist.
  if (hasOnlyRules(ctx)) checkGroup(ctx)
  if (type !== 'vm' && type !== 'ct') throw fail(`unknown section type '${type}'`)
  if (!/^[1-9]\d+$/.test(name)) throw fail('invalid VMID')

  const guest = requireEntry(ctx.config.guests, Number(name), `resource '${sid}' does not exist in cluster`)
  if (guest.type !== (type === 'vm' ? 'qemu' : 'lxc')) {
    throw fail(`resource '${sid}' - guest with ID ${name} is not a ${type === 'vm' ? 'virtual machine' : 'container'}`)
  }
  return { sid, type, keys: readKeys(ctx, OPTIONS) }
}

function checkGroup(ctx: Context) {
  const group = ctx.optStr('group')
  if (group === undefined) return
  if (hasOnlyRules(ctx)) throw fail(`invalid parameter 'group': ha groups have been migrated to rules`)
  requireEntry(ctx.config.ha.groups, group, `HA group '${group}' does not exist`)
}

function updateResource(ctx: Context) {
  const { sid } = sidParam(ctx)
  checkGroup(ctx)
  checkNotInError(ctx, sid)

  return withHaLock(ctx, 'update resources config failed: ', () => {
    checkDigest(ctx, resourcesDigest(ctx.config))
    const resource = requireResource(ctx)
    resource.keys = updatedKeys(ctx, resource.keys, OPTIONS)
    noteHaRequest(ctx, Number(sidParam(ctx).name))
  })
}

/** Throws if the service is in the `error` state, unless the request sets it to `disabled`. */
function checkNotInError(ctx: Context, sid: string) {
  const isInError = ctx.config.ha.manager.service_status?.[sid]?.state === 'error'
  if (!isInError || !isHaManaged(ctx.config, sid) || ctx.optStr('state') === 'disabled') return
  throw fail(`service '${sid}' in error state, must be disabled and fixed first`)
}

function deleteResource(ctx: Context) {
  const { sid } = sidParam(ctx)
  requireEntry(ctx.config.ha.resources, sid, `cannot delete service '${sid}', not HA managed!`)

  return withHaLock(ctx, 'delete resource failed: ', () => {
    ctx.config.ha.resources.delete(sid)
    if ((ctx.optNum('purge') ?? 1) === 1) dropFromRules(ctx.config.ha, sid)
  })
}

/** Queues a command and returns without waiting for it. If the CRM rejects it later, only its log says so. */
const sendCommand = (ctx: Context, command: string) =>
  withHaLock(ctx, '', () => void ctx.config.ha.commands.push(command))

async function requestMove(ctx: Context, command: 'migrate' | 'relocate'): Promise<Json> {
  const { sid } = sidParam(ctx)
  if (!isHaManaged(ctx.config, sid)) throw fail(`resource '${sid}' is not HA managed`)
  checkNotInError(ctx, sid)

  const node = ctx.str('node')
  const response = runsPve9(ctx) ? { sid, 'requested-node': node, ...affectedResources(ctx, sid, node) } : null
  await sendCommand(ctx, `${command} ${sid} ${node}`)
  return response
}

/** Returns the effects of resource affinity rules: the resources that move along, and those that block the move. */
function affectedResources({ config: { ha } }: Context, sid: string, node: string) {
  const services = ha.manager.service_status ?? {}
  const rules = readRules(ha)
  const comigrated = rules.together(sid).filter((other) => services[other])

  const isOnNode = (other: string) => {
    const service = services[other]
    // `target` is set while a service is being moved. One that is leaving the node doesn't block the move.
    return service?.node === node && (service.target === undefined || service.target === node)
  }
  const isOnline = ha.manager.node_status[node] === 'online'
  const blocking = isOnline ? rules.apart(sid).filter(isOnNode) : []

  return {
    'comigrated-resources': comigrated.length > 0 ? comigrated : undefined,
    'blocking-resources':
      blocking.length > 0 ? blocking.map((other) => ({ sid: other, cause: 'resource-affinity' })) : undefined,
  }
}
