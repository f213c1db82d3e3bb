/**
 * What a change of HA says about a guest that could not fail over because of votes, rules or its disk.
 * `failover-gaps.long.test.ts` has the further repairs.
 */
import { expect, onTestFinished, test } from 'vitest'
import { done, warningsOf } from '../../commands/fixtures/ha-harness.ts'
import { CommandHarness } from '../../commands/fixtures/harness.ts'
import { wrapClient } from '../../commands/fixtures/read-each-once.ts'
import { openSite } from './groups/group-site.ts'

test('a guest is named on the result if its node has two of three votes', async () => {
  const harness = await CommandHarness.open({ scenario: 'pair', speed: 0 })
  onTestFinished(() => harness.close())
  harness.sim.cluster.clock.pause = async () => {}
  const { config } = harness.sim.cluster.nodes[0]!
  delete config.corosync!.qdevice
  config.corosync!.nodes[0]!.votes = 2
  const vmid = [...config.guests.values()].find((guest) => config.ha.resources.has(`vm:${guest.vmid}`))!.vmid
  await done(harness, `ha remove ${vmid}`)

  const card = await done(harness, `ha group create shop pve1,pve2 guests:${vmid}`)
  expect(warningsOf(card).join()).toContain('The cluster has only 2 nodes')
  expect(card.outcome?.warnings).toEqual([
    expect.stringMatching(/would stay down if pve1 failed\..*no quorum.*`quorum`$/),
  ])
})

test('a guest is named if the change is to a guest that a rule ties it to', async () => {
  const site = await openSite('9.2', { managed: ['web', 'db'], together: ['web', 'db'] })
  const { outcome } = await site.run('ha group create only pve1 guests:web restricted:true')

  expect(outcome?.warnings).toEqual([expect.stringMatching(/^web and db would each stay down/)])
  expect(outcome?.actions?.map(({ line }) => line)).toEqual(['ha group set only nodes:pve1,pve2'])
})

test('a guest with a local disk gets the line that moves it', async () => {
  const site = await openSite('9.2', { managed: ['web'] })
  site.guest('web').keys.scsi0 = 'local-lvm:vm-100-disk-0,size=1G'

  const { outcome } = await site.run('ha group create shop pve1:2,pve2:1 guests:web')
  expect(outcome?.actions?.map(({ line }) => line)).toEqual(['vm disk move 100 scsi0 storage:Storage'])

  wrapClient(site.harness, (name, call) => (name === 'snapshots' ? () => Promise.reject(new Error('lost')) : call))
  expect(warningsOf(await site.say('ha group set shop nodes:pve1:2,pve3:1')).join()).toMatch(
    /web would stay down.*its snapshots cannot be read: no usable answer/,
  )
})

test('the failover is unknown, with the reason, if the cluster cannot be read', async () => {
  const site = await openSite('9.2', { managed: ['web'] })
  wrapClient(site.harness, (name, call) => (name === 'storageConfig' ? () => Promise.reject(new Error('lost')) : call))

  expect(warningsOf(await site.say('ha group create shop pve1 guests:web nofailback:true'))).toEqual([
    'Whether HA could restart web on another node is unknown: no usable answer arrived in time.',
  ])
})

test('a gap that depends on the chosen node says that the scheduler could not be read', async () => {
  const site = await openSite('9.2', { managed: ['web'] })
  site.guest('web').keys.scsi0 = 'local-lvm:vm-100-disk-0,size=1G'
  wrapClient(site.harness, (name, call) => (name === 'clusterOptions' ? () => Promise.reject(new Error('lost')) : call))

  expect(warningsOf(await site.say('ha group create shop pve1 guests:web nofailback:true'))).toEqual([
    expect.stringContaining('HA would try pve2 or pve3, where it could not start.'),
    'The options of the datacenter cannot be read, so how HA chooses a node is unknown.',
  ])
})

test('impact does not claim how HA chooses a node if the scheduler could not be read', async () => {
  const site = await openSite('9.2', { managed: ['web'] })
  wrapClient(site.harness, (name, call) => (name === 'clusterOptions' ? () => Promise.reject(new Error('lost')) : call))

  const card = await site.say('impact pve1')
  expect(card.text).toContain('HA would restart web on pve2 or pve3.')
  expect(warningsOf(card)).toEqual(['datacenter.cfg cannot be read'])
})
