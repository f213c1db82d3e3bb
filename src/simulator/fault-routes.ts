/**
 * The routes of the simulator's control API that inject faults into guests, nodes and storages, or put load on a guest.
 * For example, `POST /api/lab/guests/100/fault` with `{"fault":"crash"}` crashes that guest.
 */

import { type Context, Hono } from 'hono'
import { z } from 'zod'
import { readBody, unknownNode } from './control-input.ts'
import { shutDown } from './endpoints/nodes/node-power.ts'
import {
  crashGuest,
  freezeOnFullStorage,
  freezeVm,
  haltVm,
  hangGuest,
  killGuestForMemory,
  rebootFromInside,
  setScreenFault,
  shutDownFromInside,
  stopGuestAgent,
  vanishGuest,
} from './faults/guest-faults.ts'
import {
  bootWithoutCorosync,
  cutQnetdHost,
  exhaustMemory,
  hangNetworkCard,
  splitNetwork,
} from './faults/node-faults.ts'
import { fillStorage, freeStorage } from './faults/storage-faults.ts'
import { labState } from './lab-state.ts'
import { fillFileSystem } from './model/file-systems.ts'
import { setLoad } from './model/load.ts'
import { isRunning, nodeByName, type SimCluster, type SimNode } from './model/model.ts'
import { changeQdevice, QDEVICE_FAULTS } from './model/qdevice.ts'

const GUEST_FAULTS: Record<string, (sim: SimCluster, vmid: number) => void> = {
  crash: crashGuest,
  'out-of-memory': killGuestForMemory,
  poweroff: shutDownFromInside,
  reboot: rebootFromInside,
  // The process ends without leaving anything in the log.
  vanish: vanishGuest,
  'io-error': freezeVm,
  'internal-error': haltVm,
  'full-storage': freezeOnFullStorage,
  hang: hangGuest,
  'agent-stopped': stopGuestAgent,
  // Unusual VM screens: black until a key is pressed, sending no pixels, absurdly large, or showing a desktop.
  'screen-asleep': (sim, vmid) => setScreenFault(sim, vmid, 'asleep'),
  'screen-stalled': (sim, vmid) => setScreenFault(sim, vmid, 'stalled'),
  'screen-huge': (sim, vmid) => setScreenFault(sim, vmid, 'huge'),
  'screen-desktop': (sim, vmid) => setScreenFault(sim, vmid, 'desktop'),
}

const NODE_FAULTS: Record<string, (sim: SimCluster, node: SimNode) => void> = {
  // Network faults: a hung network card, isolation from the other nodes, and a power cut at the QDevice's server.
  'hung-card': hangNetworkCard,
  split: splitNetwork,
  'qnetd-host-cut': cutQnetdHost,
  'no-corosync': bootWithoutCorosync,
  'out-of-memory': exhaustMemory,
  'power-key': (sim, node) => shutDown(sim, node, 'shutdown', 'power-key'),
  poweroff: (sim, node) => shutDown(sim, node, 'shutdown', 'shell'),
  reboot: (sim, node) => shutDown(sim, node, 'reboot', 'shell'),
}
// Add the faults of the QDevice (an external vote), such as `qdevice-disconnected`, and their repair.
for (const fault of QDEVICE_FAULTS) NODE_FAULTS[fault] = (_sim, node) => changeQdevice(node, fault)

const faultSchema = (names: string[]) =>
  z.strictObject({ fault: z.enum(names) }).describe(`{"fault":"${names.join('|')}"}`)

const GuestFault = faultSchema(Object.keys(GUEST_FAULTS))
const NodeFault = faultSchema(Object.keys(NODE_FAULTS))
const SpaceChange = z.strictObject({ action: z.enum(['fill', 'free']) }).describe('{"action":"fill|free"}')

const FileSystemChange = z.strictObject({ usedRatio: z.number().min(0).max(1) }).describe('{"usedRatio":0.95}')

const Fraction = z.number().min(0).max(1).exactOptional()
const BytesPerSecond = z.number().min(0).max(1e11).exactOptional()
const LoadChange = z
  .strictObject({
    cpu: Fraction,
    memory: Fraction,
    diskread: BytesPerSecond,
    diskwrite: BytesPerSecond,
    netin: BytesPerSecond,
    netout: BytesPerSecond,
  })
  .describe('{"cpu":0.9,"diskwrite":300000000}, or {} for an idle guest')

/** Creates the routes. Every successful POST responds with the simulator's new state. */
export function faultRoutes(sim: SimCluster): Hono {
  const app = new Hono()

  function onGuest<T>(path: string, schema: z.ZodType<T>, change: (vmid: number, body: T) => void): void {
    app.post(`/guests/:vmid{[0-9]+}/${path}`, (c) =>
      handleChange(c, schema, (body) => change(Number(c.req.param('vmid')), body)),
    )
  }

  function onNode<T>(path: string, schema: z.ZodType<T>, change: (node: SimNode, body: T, c: Context) => void): void {
    app.post(`/nodes/:name/${path}`, async (c) => {
      const name = String(c.req.param('name'))
      const node = nodeByName(sim, name)
      if (!node) return c.json(unknownNode(name, sim), 404)
      return handleChange(c, schema, (body) => change(node, body, c))
    })
  }

  /**
   * Validates the body and applies the change. A `RangeError` means that the change isn't possible, and becomes a 409.
   */
  async function handleChange<T>(c: Context, schema: z.ZodType<T>, change: (body: T) => void): Promise<Response> {
    const request = await readBody(c, schema)
    if ('error' in request) return c.json(request, 400)

    try {
      change(request.body)
    } catch (error) {
      if (!(error instanceof RangeError)) throw error
      const hint = 'GET /api/lab lists the nodes, guests and storages with their states.'
      return c.json({ error: { code: 'not-possible', says: error.message, hint } }, 409)
    }
    return c.json(labState(sim))
  }

  onGuest('fault', GuestFault, (vmid, { fault }) => GUEST_FAULTS[fault]!(sim, vmid))
  onGuest('filesystem', FileSystemChange, (vmid, { usedRatio }) => fillFileSystem(sim, vmid, usedRatio))
  onGuest('load', LoadChange, (vmid, load) => setLoad(sim, vmid, load))

  onNode('fault', NodeFault, (node, { fault }) => {
    if (!isRunning(node)) throw new RangeError(`${node.name} is not running.`)
    NODE_FAULTS[fault]!(sim, node)
  })
  onNode('storages/:storage', SpaceChange, (node, { action }, c) => {
    const change = action === 'fill' ? fillStorage : freeStorage
    change(sim, node, String(c.req.param('storage')))
  })

  return app
}
