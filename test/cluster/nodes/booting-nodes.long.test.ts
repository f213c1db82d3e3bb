import { expect, onTestFinished, test } from 'vitest'
import { runStartingStep } from '../../../src/app/classroom/run-step.ts'
import { call, createVm } from '../../../src/features/course/starting-steps.ts'
import { cutPower, powerOn } from '../../../src/simulator/endpoints/nodes/node-power.ts'
import { visibleText } from '../../card-text.ts'
import { CommandHarness } from '../../commands/fixtures/harness.ts'

const lines = ['status', 'why pve3', 'why lin1', 'node status pve3']

test('the cards name the stage of a booting node, and call nothing broken', async () => {
  const harness = await CommandHarness.open()
  onTestFinished(() => harness.close())
  const { cluster } = harness.sim
  cluster.clock.setSpeed(0)
  await runStartingStep(cluster, createVm({ vmid: 200, name: 'lin1' }, 'pve3', { onboot: 1 }))
  await runStartingStep(cluster, createVm({ vmid: 201, name: 'guarded' }, 'pve1'))
  await runStartingStep(cluster, call('POST', '/cluster/ha/resources', { sid: 'vm:201' }))
  await cluster.clock.advance(60)

  const node = cluster.nodes[2]!
  node.bootGaps = { api: 120, ha: 120, startall: 120 }
  cutPower(cluster, node)
  await cluster.clock.advance(400)
  powerOn(cluster, node)

  for (const stage of ['its API', 'its HA service', 'it has yet to start its guests']) {
    await cluster.clock.advance(120)
    for (const line of lines) {
      const card = visibleText(await harness.say(line))
      expect(card, line).toContain(`pve3 is still booting: ${stage}`)
      expect(card, line).not.toMatch(/[Nn]othing starts|pve-ha-lrm|has failed|Check its power/)
    }
  }

  await cluster.clock.advance(120)
  for (const line of lines) expect(visibleText(await harness.say(line)), line).not.toContain('booting')
})

test('while the first node votes without an API, orders that need no particular node go to another', async () => {
  const harness = await CommandHarness.open()
  onTestFinished(() => harness.close())
  const { cluster } = harness.sim
  for (const [i, name] of ['pve2', 'pve3'].entries())
    await harness.machine(200 + i, `vm${i}`, { node: name, running: true, config: { scsi0: 'Storage:1' } })

  await runStartingStep(cluster, call('POST', '/cluster/ha/resources', { sid: 'vm:200' }))

  const node = cluster.nodes[0]!
  node.bootGaps = { api: Number.POSITIVE_INFINITY }
  cluster.clock.setSpeed(1)
  cutPower(cluster, node)
  await cluster.clock.advance(100)
  powerOn(cluster, node)
  await cluster.clock.advance(60)

  for (const line of [
    'storage add isos type:dir path:/srv/isos',
    'ha prefer web pve2:2 pve3:1 guests:vm0',
    'vm create web1 iso:debian-12.iso',
  ]) {
    const card = await harness.say(line, 'admin')
    const { error } = card.state === 'waiting' ? (await harness.click(card.key, 'confirm', 'admin')).message : card
    expect(error, line).toBeUndefined()
    expect(harness.enqueued.pop()?.node, line).toMatch(/^pve[23]$/)
  }
})
