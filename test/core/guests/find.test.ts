import { expect, onTestFinished, test } from 'vitest'
import { findGuest, readResources } from '../../../src/core/guests/find.ts'
import { createProxmoxWriter } from '../../../src/proxmox/client.ts'
import { secondsUntilUpdate } from '../../../src/simulator/model/stats.ts'
import { startSim } from '../../../src/simulator/sim.ts'

test('all new guests are found by name before the cluster lists their names, with one request for each of their nodes', async () => {
  const sim = await startSim({ port: 0, seed: 1, speed: 0 })
  const { cluster, endpoints, token, ca } = sim
  const proxmox = createProxmoxWriter({ cluster: 'main', endpoints, auth: { token }, tls: { ca } })
  onTestFinished(() => proxmox.close().then(() => sim.close()))
  // The cluster's list is updated every 10 s.
  await cluster.clock.advance(secondsUntilUpdate(cluster.clock) + 1)
  const vmids = Array.from({ length: 10 }, (_, i) => 500 + i)
  for (const vmid of vmids) await proxmox.createGuest(`pve${1 + (vmid % 2)}`, 'qemu', { vmid, name: `new${vmid}` })
  await cluster.clock.advance(2)
  expect((await proxmox.resources()).guests.filter(({ name }) => name.startsWith('new'))).toEqual([])

  const paths: string[] = []
  cluster.intercept = ({ path }, carryOut) => {
    paths.push(path)
    return carryOut()
  }
  const { guests } = await readResources(proxmox)

  expect(vmids.map((vmid) => findGuest(guests, `new${vmid}`, 'main').vmid)).toEqual(vmids)
  expect(paths.sort()).toEqual(['/cluster/resources', '/nodes/pve1/qemu', '/nodes/pve2/qemu'])
})
