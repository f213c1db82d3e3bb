import { expect, onTestFinished, test } from 'vitest'
import { PveFault } from '../../src/simulator/base/fault.ts'
import { cutNetwork, cutPower } from '../../src/simulator/endpoints/nodes/node-power.ts'
import { visibleText } from '../card-text.ts'
import { CommandHarness } from './fixtures/harness.ts'

test('"what is down" names the nodes and guests, and calls unknown what cannot be reached', async () => {
  const harness = await CommandHarness.open()
  onTestFinished(() => harness.close())
  const { cluster } = harness.sim
  await harness.ended(await harness.proxmox.createGuest('pve1', 'qemu', { vmid: 100, name: 'spare' }))
  await harness.ended(await harness.proxmox.createGuest('pve2', 'qemu', { vmid: 101, name: 'mail', start: true }))
  cluster.clock.setSpeed(0)
  await cluster.clock.advance(20)
  const spare = { name: 'Stopped, with no sign of a failure', value: 'VM 100 (spare) on pve1' }
  expect(await harness.say('down', 'viewer')).toMatchObject({ state: 'ok', fields: [spare] })

  cutNetwork(cluster, cluster.nodes[1]!)
  await cluster.clock.advance(20)
  expect(await harness.say('down', 'viewer')).toMatchObject({
    title: '1 of 3 nodes cut off',
    state: 'failed',
    fields: [
      { name: 'Nodes that are on, but cut off from the cluster', value: 'pve2' },
      { name: 'Still running on a node that is cut off', value: 'VM 101 (mail) on pve2' },
      { name: 'What to do', value: 'Check the cluster network of pve2 (cable, switch) and its service corosync.' },
      spare,
    ],
  })
  for (const line of ['why pve2', 'why mail', 'node status pve2', 'node list', 'node check', 'node wake pve2']) {
    const shown = visibleText(await harness.say(line, 'admin'))
    expect(shown, line).toContain('on, but cut off')
    expect(shown, line).not.toMatch(/power (it )?on|power cut|power button/i)
  }
  harness.incidents.begin('i-1', { kind: 'node.lost', node: 'pve2' })
  const incident = (await harness.incidents.get('i-1'))!
  incident.cutOffNodes = ['pve2']
  const status = await harness.say('status', 'viewer')
  expect(status.title).toMatch(/^Cluster main: pve2 cut off/)
  expect(status.text).toContain('pve2 is on, but cut off')
  incident.state = 'resolved'

  cutPower(cluster, cluster.nodes[1]!)
  expect(await harness.say('what is down?', 'viewer')).toMatchObject({
    title: '1 of 3 nodes down, 1 guest in an unknown state',
    state: 'failed',
    fields: [
      { name: 'Nodes off or unreachable', value: 'pve2' },
      { name: 'State unknown: their node does not answer', value: 'VM 101 (mail) on pve2' },
      { name: 'What happens next', value: 'mail is not managed by HA and stays down.' },
      { name: 'What to do', value: expect.stringMatching(/^Power on pve2, or check its network/) },
      spare,
    ],
    actions: [{ line: 'node wake pve2' }, { line: 'node recover pve2' }, { line: 'why pve2' }],
  })
  expect((await harness.say('caídos', 'viewer', 'es')).title).toMatch(/^1 de 3 nodos sin respuesta/)
  const why = await harness.say('why pve2', 'viewer')
  expect(why.text?.split('\n').at(-1)).toBe('mail is down or unreachable: its state is unknown.')
  expect(visibleText(why)).toContain('check its network cable')
  expect((await harness.say('why mail', 'viewer')).title).toBe('VM 101 (mail): state unknown')
})

test.each([
  [403, 'is on, but cut off'],
  [500, 'is on, but cut off'],
  [502, 'Power on node pve2'],
])('only a gateway can answer for a node that is off: after %i, node wake says "%s"', async (status, expected) => {
  const harness = await CommandHarness.open()
  onTestFinished(() => harness.close())
  const { cluster } = harness.sim
  await harness.proxmox.learnNodes()
  cluster.clock.setSpeed(0)
  cutNetwork(cluster, cluster.nodes[1]!)
  await cluster.clock.advance(20)
  cluster.intercept = async ({ path }, carryOut) => {
    if (path === '/cluster/status') throw new PveFault(status, 'refused')
    return carryOut()
  }

  expect(visibleText(await harness.say('node wake pve2 --explain', 'admin'))).toContain(expected)
})
