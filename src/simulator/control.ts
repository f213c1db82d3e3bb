/**
 * The simulator's control API, through which tests and users cause failures and control power, network, storage and
 * time. Real Proxmox has no equivalent. It is served by `quorum sim` and by the web chat of `quorum lab`.
 *
 * For example, `POST /api/lab/nodes/pve1` with `{"power":"off"}` cuts that node's power, and the simulated Proxmox API
 * then shows the consequences as they unfold. `GET /api/lab` returns the current state, and `POST /api/lab/clock` and
 * `POST /api/lab/reset` change the speed and reload a scenario.
 *
 * There is no authentication, so `serveControl` only accepts requests from this machine.
 */

import type { Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import { createAdaptorServer } from '@hono/node-server'
import { Hono } from 'hono'
import { z } from 'zod'
import { MAX_SPEED } from './base/clock.ts'
import { PveFault } from './base/fault.ts'
import { fillPool, insertDisk, pullDisk, reinsertDisk, setMonitorBlocked } from './ceph/controls.ts'
import { type ApiError, readBody, unknownNode } from './control-input.ts'
import { cutNetwork, cutPower, healNetwork, powerOn } from './endpoints/nodes/node-power.ts'
import { faultRoutes } from './fault-routes.ts'
import { setStorageNetwork } from './faults/storage-network.ts'
import { labState } from './lab-state.ts'
import type { Cause } from './model/harm.ts'
import { nodeByName, type SimCluster } from './model/model.ts'
import { publishUpdates, repairPackages } from './model/packages.ts'
import { type Backing, backingKey } from './model/storages.ts'
import { listResetScenarios, type Scenario } from './scenarios.ts'
import type { RunningSim } from './sim.ts'
import { pasteLine } from './system/paste.ts'
import { upsRoutes } from './ups-routes.ts'

// Each schema's description is shown as an example when a request is invalid.
const NodeChange = z
  .strictObject({ power: z.enum(['on', 'off']).optional(), network: z.enum(['cut', 'up']).optional() })
  .refine((change) => change.power !== undefined || change.network !== undefined, 'power or network is needed')
  .describe('{"power":"off"}, {"power":"on"}, {"network":"cut"} or {"network":"up"}')
const UpdatesChange = z
  .strictObject({
    action: z.enum(['publish', 'repair']),
    // With `publish`, makes one update fail, ask about a configuration file, or conflict with `proxmox-ve`.
    fault: z.enum(['fails', 'asks', 'removes']).optional(),
  })
  .describe('{"action":"publish|repair"}')
const PastedLine = z.strictObject({ line: z.string().max(500) }).describe('{"line":"pvecm expected 1"}')
const ClockChange = z.strictObject({ speed: z.number().min(0).max(MAX_SPEED) }).describe('{"speed":10}')
const StorageChange = z
  .strictObject({ network: z.enum(['cut', 'up']), node: z.string().optional() })
  .describe('{"network":"cut"} or {"network":"up"}, with "node" for that one node alone')
const DiskChange = z
  .strictObject({
    action: z.enum(['pull', 'reinsert', 'insert']),
    disk: z.string().regex(/^\/dev\/[a-z0-9]{1,16}$/),
  })
  .describe('{"action":"pull|reinsert|insert","disk":"/dev/sdb"}')
const MonitorChange = z
  .strictObject({ network: z.enum(['cut', 'up']) })
  .describe('{"network":"cut"} or {"network":"up"}')
const PoolChange = z.strictObject({ usedRatio: z.number().min(0).max(1) }).describe('{"usedRatio":0.9}')
const resetTo = (scenarios: Scenario[]) =>
  z.strictObject({ scenario: z.enum(scenarios) }).describe(`{"scenario":"${scenarios.join('|')}"}`)

/** Creates the control API's routes. Every successful POST responds with the new state. */
export function labRoutes(sim: Pick<RunningSim, 'cluster' | 'reset' | 'listeners'>, base = '/api/lab') {
  const app = new Hono().basePath(base)
  const { cluster } = sim

  app.get('/', (c) => c.json(labState(cluster)))

  app.post('/nodes/:name', async (c) => {
    const change = await readBody(c, NodeChange)
    if ('error' in change) return c.json(change, 400)
    const node = nodeByName(cluster, c.req.param('name'))
    if (!node) return c.json(unknownNode(c.req.param('name'), cluster), 404)

    const cause = findDeviceRequest(c.req.path, c.req.header('user-agent'))
    if (change.body.power === 'off') cutPower(cluster, node, cause)
    if (change.body.power === 'on') powerOn(cluster, node, cause)
    if (change.body.network === 'cut') cutNetwork(cluster, node)
    if (change.body.network === 'up') healNetwork(cluster, node)
    return c.json(labState(cluster))
  })

  app.post('/nodes/:name/updates', async (c) => {
    const change = await readBody(c, UpdatesChange)
    if ('error' in change) return c.json(change, 400)
    const node = nodeByName(cluster, c.req.param('name'))
    if (!node) return c.json(unknownNode(c.req.param('name'), cluster), 404)

    if (change.body.action === 'publish') publishUpdates(cluster, node, change.body.fault)
    else repairPackages(node)
    return c.json(labState(cluster))
  })

  // Simulates a user pasting a shell command that Quorum suggested, such as `pvecm expected 1`, on a node.
  app.post('/nodes/:name/paste', async (c) => {
    const pasted = await readBody(c, PastedLine)
    if ('error' in pasted) return c.json(pasted, 400)
    const node = nodeByName(cluster, c.req.param('name'))
    if (!node) return c.json(unknownNode(c.req.param('name'), cluster), 404)

    try {
      pasteLine(cluster, node, pasted.body.line)
    } catch (error) {
      if (!(error instanceof PveFault)) throw error
      const hint = 'Send one line as the card shows it, to the node that the card names.'
      return c.json({ error: { code: 'line-failed', says: error.message, hint } }, 409)
    }
    return c.json(labState(cluster))
  })

  // Returns a TCP port that accepts connections while the guest is running, for measuring its downtime.
  app.get('/guests/:vmid/probe', async (c) => {
    const port = await sim.listeners.of(Number(c.req.param('vmid')))
    if (port === undefined) return c.json(unknownGuest(c.req.param('vmid')), 404)
    return c.json({ tcp: { host: '127.0.0.1', port } })
  })

  app.post('/storages/:name', async (c) => {
    const change = await readBody(c, StorageChange)
    if ('error' in change) return c.json(change, 400)
    const { network, node } = change.body
    const backings = findBackings(cluster, c.req.param('name'))
    if (backings.length === 0) return c.json(unknownStorage(c.req.param('name'), cluster), 404)

    for (const backing of backings) setStorageNetwork(cluster, backing, network, node)
    return c.json(labState(cluster))
  })

  app.post('/clock', async (c) => {
    const change = await readBody(c, ClockChange)
    if ('error' in change) return c.json(change, 400)
    cluster.clock.setSpeed(change.body.speed)
    return c.json(labState(cluster))
  })

  app.post('/reset', async (c) => {
    const change = await readBody(c, resetTo(listResetScenarios(cluster)))
    if ('error' in change) return c.json(change, 400)
    await sim.reset(change.body.scenario)
    return c.json(labState(cluster))
  })

  app.route('/', cephRoutes(cluster))
  app.route('/', faultRoutes(cluster))
  app.route('/', upsRoutes(cluster))
  return app
}

/**
 * Returns the request if Quorum has sent it, which uses the control API as the nodes' power device. Returns `undefined`
 * for any other client, because that is injecting a fault.
 */
function findDeviceRequest(path: string, client: string | undefined): Cause | undefined {
  return client === 'Quorum' ? { call: `POST ${path}`, client, vmids: [] } : undefined
}

const DISK_ACTIONS = { pull: pullDisk, reinsert: reinsertDisk, insert: insertDisk }

function cephRoutes(cluster: SimCluster): Hono {
  const app = new Hono()
  // The Ceph helpers throw a `RangeError` for a request that refers to something that doesn't exist.
  app.onError((error, c) => {
    if (!(error instanceof RangeError)) throw error
    const hint = 'In the chat, `ceph plan` lists the disks and `ceph status` the pools.'
    return c.json({ error: { code: 'not-found', says: error.message, hint } }, 404)
  })

  app.post('/nodes/:name/disks', async (c) => {
    const change = await readBody(c, DiskChange)
    if ('error' in change) return c.json(change, 400)
    const node = nodeByName(cluster, c.req.param('name'))
    if (!node) return c.json(unknownNode(c.req.param('name'), cluster), 404)

    DISK_ACTIONS[change.body.action](cluster, node, change.body.disk)
    return c.json(labState(cluster))
  })

  app.post('/ceph/monitors/:name', async (c) => {
    const change = await readBody(c, MonitorChange)
    if ('error' in change) return c.json(change, 400)
    const node = nodeByName(cluster, c.req.param('name'))
    if (!node) return c.json(unknownNode(c.req.param('name'), cluster), 404)

    setMonitorBlocked(cluster, node, change.body.network === 'cut')
    return c.json(labState(cluster))
  })

  app.post('/ceph/pools/:name', async (c) => {
    const change = await readBody(c, PoolChange)
    if ('error' in change) return c.json(change, 400)
    fillPool(cluster, c.req.param('name'), change.body.usedRatio)
    return c.json(labState(cluster))
  })

  return app
}

const unknownGuest = (name: string): ApiError => ({
  error: { code: 'unknown-guest', says: `The lab has no guest ${name}.`, hint: 'GET /api/lab lists them.' },
})

function unknownStorage(name: string, { shared }: SimCluster): ApiError {
  const hint = `It has ${[...shared.keys()].join(', ')}.`
  return { error: { code: 'unknown-storage', says: `The lab has no storage ${name}.`, hint } }
}

/**
 * Returns the shared disk space behind the storage called `name`. `name` can also be a type such as `nfs`, which is how
 * the keys of `SimCluster.shared` begin.
 */
function findBackings(sim: SimCluster, name: string): Backing[] {
  const keys = new Set<string>()
  for (const { config } of sim.nodes) {
    const entry = config.storages.get(name)
    const key = entry && backingKey(entry)
    if (key !== undefined) keys.add(key)
  }
  return [...sim.shared].flatMap(([key, backing]) => (keys.has(key) || key.startsWith(`${name}:`) ? [backing] : []))
}

export interface ControlServer {
  url: string
  close(): Promise<void>
}

/**
 * Serves the control API on a free loopback port. It checks the `Host` and `Origin` headers, so that a web page from
 * another origin can't switch nodes off.
 */
export async function serveControl(sim: RunningSim): Promise<ControlServer> {
  const app = new Hono()
  let url = ''
  app.use(async (c, next) => {
    const origin = c.req.header('origin')
    const host = (c.req.header('host') ?? '').replace(/^localhost:/, '127.0.0.1:')
    const isExpectedHost = `http://${host}` === url
    const isExpectedOrigin = origin === undefined || origin.replace('//localhost:', '//127.0.0.1:') === url
    if (isExpectedHost && isExpectedOrigin) return next()

    const hint = `Call ${url}/api/lab from this machine.`
    return c.json({ error: { code: 'foreign-origin', says: 'This address is not for other sites.', hint } }, 403)
  })
  app.route('/', labRoutes(sim))

  const server = createAdaptorServer({ fetch: app.fetch }) as Server
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject)
    server.listen(0, '127.0.0.1', resolve)
  })

  url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  return {
    url,
    close: () =>
      new Promise((resolve) => {
        server.close(() => resolve())
        server.closeAllConnections()
      }),
  }
}
