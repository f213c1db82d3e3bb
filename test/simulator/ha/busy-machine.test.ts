/** Tests that a stall of the simulator's own process doesn't look like a failure of a simulated node. */
import { expect, onTestFinished, test, vi } from 'vitest'
import { Caller } from '../calls.ts'
import { startTestSim } from '../test-sim.ts'

test('a node is not reset if the process stalls in the middle of a round of HA', async () => {
  const lab = new Caller(await startTestSim({ port: 0, speed: 0 }))
  onTestFinished(() => lab.close())
  const { clock, nodes } = lab.sim.cluster
  const { config, bootedAt } = nodes[0]!
  await lab.begin('POST', '/nodes/pve1/qemu', { vmid: 100, scsi0: 'Storage:8' })
  await clock.advance(30)
  await lab.call('POST', '/cluster/ha/resources', { sid: 'vm:100' })
  await clock.advance(60)

  // An LRM writes its status after it has updated the watchdog. Let at least 80 simulated seconds pass right then.
  const { lrm } = config.ha
  const writeStatus = vi.spyOn(lrm, 'set').mockImplementation((node, status) => {
    if (node === 'pve1') {
      writeStatus.mockRestore()
      clock.setSpeed(1000)
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 80)
      clock.setSpeed(0)
    }
    return Map.prototype.set.call(lrm, node, status)
  })
  await clock.advance(10)
  await clock.advance(120)

  expect(nodes[0]).toMatchObject({ power: 'on', bootedAt })
})

test.each(['before the request', 'while the overdue timers run'])(
  'a request does not find the HA manager dead after a stall %s',
  async (moment) => {
    const lab = new Caller(await startTestSim({ port: 0, speed: 0 }))
    onTestFinished(() => lab.close())
    const { cluster } = lab.sim
    await lab.begin('POST', '/nodes/pve1/qemu', { vmid: 100, scsi0: 'Storage:8' })
    await cluster.clock.advance(30)
    await lab.call('POST', '/cluster/ha/resources', { sid: 'vm:100' })
    await cluster.clock.advance(60)

    const stall = () => {
      cluster.clock.setSpeed(1000)
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 80)
      cluster.clock.setSpeed(1)
    }
    cluster.intercept = (_call, carryOut) => {
      cluster.clock.setSpeed(1)
      if (moment === 'before the request') stall()
      else cluster.clock.after(0, stall)
      return carryOut()
    }
    const status = JSON.stringify(await lab.call('GET', '/cluster/ha/status/current'))

    expect(status).toContain('(active, ')
    expect(status).not.toContain('old timestamp')
  },
)
