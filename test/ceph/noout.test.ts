import { afterAll, beforeAll, beforeEach, expect, test, vi } from 'vitest'
import { pullDisk } from '../../src/simulator/ceph/controls.ts'
import { fail } from '../../src/simulator/fault.ts'
import { fieldOf } from '../commands/ha-stage.ts'
import { World } from '../proof/world.ts'
import { Caller } from '../simulator/calls.ts'

vi.setConfig({ testTimeout: 180_000, hookTimeout: 60_000 })

let world: World
beforeAll(async () => {
  world = await World.open({ scenario: 'ceph' })
})
beforeEach(async () => {
  await world.stopWorker()
  world.around = (_, proceed) => proceed()
  world.intercept = (_, carryOut) => carryOut()
  await world.crew.sim.cluster.clock.sleep(180)
  await setNoout(0)
})
afterAll(() => world.close())

async function setNoout(value: number) {
  await new Caller(world.crew.sim).call('PUT', '/cluster/ceph/flags/noout', { value })
  world.effects.length = 0
}

const run = async (line: string) => (await world.runToEnd(await world.order(line))).message
const sent = () => world.effects.map(({ params }) => params.command ?? `noout=${Number(params.value)}`)

test('a reboot sets and removes noout once, although its worker is killed around each of these steps', async () => {
  const tried = new Set<string>()
  const dieOnce = async (point: string) => {
    if (!/noout|redundancy/.test(point) || tried.has(point)) return
    tried.add(point)
    world.killWorker()
    await new Promise(() => {})
  }
  world.around = async (what, proceed) => {
    await dieOnce(`before ${what}`)
    const result = await proceed()
    await dieOnce(`after ${what}`)
    return result
  }
  expect(fieldOf(await run('node reboot pve2'), 'Ceph')).toMatch(/^Redundancy is whole.*is removed/)
  expect(sent()).toEqual(['noout=1', 'reboot', 'noout=0'])
  expect(tried.size).toBeGreaterThanOrEqual(12)
})

test('a flag that a person has set stays', async () => {
  await setNoout(1)
  expect(fieldOf(await run('node reboot pve2'), 'Ceph')).toContain('so it stays')
  expect(sent()).toEqual(['reboot'])
})

test('a cancelled reboot removes noout', async () => {
  const card = await world.order('node reboot pve2')
  world.intercept = async ({ params }, carryOut) => {
    if (params.command) await world.bot.click('admin', card.id, 'cancel')
    return carryOut()
  }
  expect(JSON.stringify((await world.runToEnd(card)).message)).toMatch(/cancelled/i)
  expect(sent()).toEqual(['noout=1', 'reboot', 'noout=0'])
})

test('the card names a flag that could not be removed', async () => {
  world.intercept = (_, carryOut) => (world.effects.length === 0 ? carryOut() : Promise.reject(fail('refused')))
  expect(JSON.stringify(await run('node reboot pve2'))).toContain('flags/noout --value 0')
})

test('a drill holds noout until redundancy is whole', async () => {
  expect(fieldOf(await run('drill run pve3'), 'Ceph')).toMatch(/^Redundancy is whole.*is removed/)
  expect(sent()).toEqual(['noout=1', 'shutdown', 'noout=0'])
})

test('a disk that fails at the last moment stops the reboot, and noout is removed', async () => {
  const { cluster } = world.crew.sim
  world.intercept = async (_, carryOut) => {
    if (world.effects.length === 0) pullDisk(cluster, cluster.nodes[0]!, '/dev/sdb')
    await cluster.clock.sleep(30)
    return carryOut()
  }
  expect((await run('node reboot pve2')).error?.code).toBe('ceph-unsafe')
  expect(sent()).toEqual(['noout=1', 'noout=0'])
})
