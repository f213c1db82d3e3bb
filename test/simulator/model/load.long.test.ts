import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { createProxmox } from '../../../src/proxmox/client.ts'
import { GIB, MIB } from '../../../src/simulator/base/sizes.ts'
import { setLoad } from '../../../src/simulator/model/load.ts'
import { addGuest } from '../../../src/simulator/odd/add-guest.ts'
import type { RunningSim } from '../../../src/simulator/sim.ts'
import { startTestSim } from '../test-sim.ts'

const busy = { node: 'pve1', kind: 'qemu', vmid: 100 } as const
const neighbour = { ...busy, vmid: 101 }

describe.each(['8.4', '9.2'] as const)('a busy guest on Proxmox VE %s', (pve) => {
  let sim: RunningSim
  let proxmox: ReturnType<typeof createProxmox>
  const readBusy = async () => (await proxmox.resources()).guests.find(({ vmid }) => vmid === busy.vmid)!

  beforeAll(async () => {
    sim = await startTestSim({ port: 0, seed: 1, speed: 0, pve })
    const connection = { endpoints: sim.endpoints, auth: { token: sim.readToken }, tls: { ca: sim.ca } }
    proxmox = createProxmox({ cluster: 'main', ...connection })

    for (const { vmid, node } of [busy, neighbour]) {
      addGuest(sim.cluster, { vmid, node, name: `vm${vmid}`, state: 'running', keys: { cores: 4, memory: '4096' } })
    }
    await sim.cluster.clock.advance(600)
    setLoad(sim.cluster, busy.vmid, { cpu: 0.9, memory: 0.75, diskwrite: 400 * MIB })
    await sim.cluster.clock.advance(180)
  })
  afterAll(async () => {
    await proxmox.close()
    await sim.close()
  })

  test('has the same load in the list of resources and in its history', async () => {
    const before = await readBusy()
    await sim.cluster.clock.advance(20)
    const after = await readBusy()
    const history = await proxmox.guestUsage(busy, 'hour')

    expect(after).toMatchObject({ cpu: 0.9, memory: 3 * GIB })
    expect(after.hostMemory !== undefined).toBe(pve === '9.2')
    expect((after.counters!.diskwrite - before.counters!.diskwrite) / 20 / MIB).toBeCloseTo(400, 1)
    expect(history.at(-1)!.diskwrite! / MIB).toBeCloseTo(400, 1)
    expect(history.at(-1)!.cpu).toBeCloseTo(0.9)
    expect(history.at(-8)!.diskwrite).toBe(2048)
  })

  test('makes its own node wait, and its neighbour where Proxmox measures that', async () => {
    const [ofNeighbour, ofNode, ofOtherNode] = await Promise.all([
      proxmox.guestUsage(neighbour, 'hour'),
      proxmox.nodeUsage('pve1', 'hour'),
      proxmox.nodeUsage('pve2', 'hour'),
    ])

    expect(ofNode.at(-1)!.iowait).toBeGreaterThan(0.1)
    expect(ofNode.at(-8)!.iowait).toBe(0)
    expect(ofOtherNode.at(-1)!.iowait).toBe(0)
    expect(ofNeighbour.at(-1)!.pressureiosome).toEqual(pve === '9.2' ? expect.closeTo(30) : undefined)
  })

  test('has a row for each minute of a day only from version 9', async () => {
    const [first, second] = await proxmox.guestUsage(busy, 'day')

    expect(second!.time - first!.time).toBe(pve === '9.2' ? 60 : 1800)
  })

  test('keeps its counters when it becomes idle', async () => {
    const before = await readBusy()
    setLoad(sim.cluster, busy.vmid, {})
    await sim.cluster.clock.advance(10)
    const after = await readBusy()

    expect(after.counters!.diskwrite - before.counters!.diskwrite).toBeGreaterThan(0)
    expect(after.cpu).toBeLessThan(0.1)
  })

  test('takes no load that is impossible', () => {
    expect(() => setLoad(sim.cluster, 999, {})).toThrow('there is no guest 999')
    expect(() => setLoad(sim.cluster, busy.vmid, { cpu: 2 })).toThrow('at most 1')
    expect(() => setLoad(sim.cluster, busy.vmid, { netin: -1 })).toThrow('netin must be a number from 0')
  })
})
