import { afterAll, beforeAll, expect, test } from 'vitest'
import type { Message } from '../../../src/core/message.ts'
import { cutPower, powerOn } from '../../../src/simulator/endpoints/nodes/node-power.ts'
import { visibleText } from '../../card-text.ts'
import { RedfishStandIn } from './redfish-stand-in.ts'
import { DrillWorld, hasAction } from './world.ts'

let world: DrillWorld
let bmc: RedfishStandIn
/** pve1 has power, but its kernel has crashed. */
let isHung = false

beforeAll(async () => {
  bmc = await RedfishStandIn.start({
    get isOn() {
      return isHung || world.node('pve1').power !== 'off'
    },
    set isOn(isOn) {
      if (isOn) powerOn(world.installation.sim.cluster, world.node('pve1'))
      else
        cutPower(world.installation.sim.cluster, world.node('pve1'), { call: 'ForceOff', client: 'Quorum', vmids: [] })
    },
  })
  const redfish = { url: bmc.url, ...bmc.login, tls: { fingerprints: [bmc.fingerprint] } }
  const pve2 = { mac: '02:00:00:00:00:02', webhook: bmc.url }
  world = await DrillWorld.start({ power: { pve1: { redfish }, pve2, pve3: { mac: '02:00:00:00:00:03' } } })
  const { installation, more } = world
  ;[world.chat] = await Promise.all([installation.bot('power', more), installation.localWorker('power', more)])
  await world.waitUntilHealthy()
  installation.sim.cluster.clock.setSpeed(50)
})
afterAll(async () => {
  await world?.close()
  bmc?.close()
})

async function confirmAsAdmin(line: string) {
  const before = (await world.chat.messages('ops')).at(-1)!.seq
  await world.chat.say('admin', line, 'ops')
  const { id } = await world.chat.card((message, { seq }) => seq > before && hasAction(message, 'confirm'), line, 'ops')
  await world.chat.click('admin', id, 'confirm')
  return id
}

test('a plan says when Proxmox cannot wake a node that has no other device', async () => {
  delete world.node('pve2').wakeonlan
  delete world.node('pve3').wakeonlan
  const planFor = async (node: string) => {
    const isPlan = ({ title, fields }: Message) => title.includes(node) && fields !== undefined
    return visibleText(await world.answerTo(`drill plan ${node} expect:nothing`, isPlan))
  }
  expect(await planFor('pve3')).toContain('node set pve3 wakeonlan:MAC')
  expect(await planFor('pve2')).not.toContain('wakeonlan:MAC')
})

test('a node is not shut down if its BMC would not power it on', async () => {
  bmc.isReadOnly = true
  const { message } = await world.endOf(await world.orderDrill('drill run pve1'))
  bmc.isReadOnly = false
  expect(message.error).toMatchObject({ code: 'device-test-failed', says: expect.stringContaining('403') })
  expect(world.node('pve1').power).toBe('on')
})

test('a power drill by Redfish names each failed start with its reason, and ends', async () => {
  await world.startGuestWithoutHa(107, 'reports')
  const { guests } = world.node('pve1').config
  // The drill's checks can't foresee this failure.
  guests.get(107)!.keys.hotplug = 'memory'
  guests.get(100)!.keys.hotplug = 'memory'
  const card = await world.orderDrill('drill run pve1 kind:power accept:reports')
  const { message } = await world.endOf(card)
  expect(message.state).not.toBe('ok')
  for (const title of ['Win11 (vm:100) failed to start on pve2', 'reports (vm:107) failed to start on pve1']) {
    expect(await world.thread(card)).toContainEqual(
      expect.objectContaining({ title, text: expect.stringContaining('NUMA needs to be enabled') }),
    )
    expect(visibleText(message)).toContain(`${title}: NUMA`)
  }
  expect(world.node('pve1').power).toBe('on')
})

test('votes are lowered only once the BMC reports no power, and the node is woken by it', async () => {
  const { cluster } = world.installation.sim
  cluster.clock.setSpeed(0)
  isHung = true
  cutPower(cluster, world.node('pve1'))
  cutPower(cluster, world.node('pve3'))
  await cluster.clock.advance(200)
  cluster.clock.setSpeed(10)
  expect((await world.endOf(await confirmAsAdmin('cluster expect'))).message.error?.code).toBe('node-still-powered')
  isHung = false
  const card = await confirmAsAdmin('cluster expect')
  await world.chat.card(({ log }) => log?.[0] === 'pvecm expected 1', 'the line to paste', 'ops')
  world.node('pve2').expectedVotes = 1
  expect((await world.endOf(card)).message.title).toBe('The cluster has quorum again: pve2 online')
  // Waking a node must work without quorum too.
  delete world.node('pve2').expectedVotes
  await world.answerTo('node wake pve1', ({ title }) => title === 'pve1 is online: 2 of 3 votes')
  expect(JSON.stringify(await world.chat.messages('ops'))).not.toContain(bmc.login.password)
})
