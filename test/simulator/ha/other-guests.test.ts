/** Whether the simulated HA manager counts running guests outside HA as load, which depends on Proxmox's version. */
import { expect, onTestFinished, test } from 'vitest'
import { cutPower } from '../../../src/simulator/endpoints/nodes/node-power.ts'
import { Caller } from '../calls.ts'
import { startTestSim } from '../test-sim.ts'

test.each([
  ['9.2', 'pve3'],
  ['8.4', 'pve2'],
] as const)('with a guest outside HA on pve2, version %s recovers a guest to %s', async (version, target) => {
  const lab = new Caller(await startTestSim({ port: 0, speed: 0, pve: version }))
  onTestFinished(() => lab.close())
  const { cluster } = lab.sim

  await lab.begin('POST', '/nodes/pve1/qemu', { vmid: 100, scsi0: 'Storage:8' })
  await lab.begin('POST', '/nodes/pve2/qemu', { vmid: 101, scsi0: 'Storage:8' })
  await cluster.clock.advance(30)
  await lab.begin('POST', '/nodes/pve2/qemu/101/status/start')
  await lab.call('POST', '/cluster/ha/resources', { sid: 'vm:100' })
  await cluster.clock.advance(60)

  cutPower(cluster, cluster.nodes[0]!)
  await cluster.clock.advance(300)

  expect(cluster.nodes[1]?.config.guests.get(100)?.node).toBe(target)
})
