import { expect, onTestFinished, test } from 'vitest'
import { listGuestsWithoutSnapshot } from '../../../src/core/guests/guest-identity.ts'
import { createProxmoxWriter } from '../../../src/proxmox/client.ts'
import { fail } from '../../../src/simulator/base/fault.ts'
import { startSim } from '../../../src/simulator/sim.ts'

test("listing the guests without a snapshot fails if one guest's snapshots can't be read", async () => {
  const sim = await startSim({ port: 0, seed: 1, speed: 0 })
  const { cluster, endpoints, token, ca } = sim
  const proxmox = createProxmoxWriter({ cluster: 'main', endpoints, auth: { token }, tls: { ca } })
  onTestFinished(() => proxmox.close().then(() => sim.close()))
  const vmids = [500, 501]
  for (const vmid of vmids) await proxmox.createGuest('pve1', 'qemu', { vmid, name: `new${vmid}` })
  await cluster.clock.advance(2)

  const seen = { vmids, atSeconds: 0, snapshot: 'clean' }
  expect((await listGuestsWithoutSnapshot(proxmox, seen)).sort()).toEqual(vmids)

  cluster.intercept = ({ path }, carryOut) => {
    if (path.endsWith('/500/snapshot')) throw fail('unable to read the configuration')
    return carryOut()
  }
  await expect(listGuestsWithoutSnapshot(proxmox, seen)).rejects.toThrow('unable to read the configuration')
})
