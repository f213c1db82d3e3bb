/** What a drill on pve1 holds back. Win11 runs there under HA, and db is off on pve2. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import type { Message } from '../../../src/core/message.ts'
import { visibleText } from '../../card-text.ts'
import { fieldOf, guestsOf } from '../../cluster/guests/installation.ts'
import { Caller } from '../../simulator/calls.ts'
import { until } from '../../until.ts'
import { DrillWorld } from './world.ts'

let world: DrillWorld
let drill: string

const readCard = async (card: string): Promise<Message> =>
  (await world.chat.messages('ops')).find(({ id }) => id === card)!.message

async function type(line: string, user = 'operator'): Promise<Message & { id: string }> {
  const id = await world.chat.ask(user, line, 'ops')
  const isAnswer = ({ state, job }: Message): boolean => state !== 'running' || job !== undefined
  const { message } = await world.chat.card((message, card) => card.id === id && isAnswer(message), line, 'ops')
  return { ...message, id }
}

async function expectWaiting(line: string, user: string): Promise<void> {
  const { id, ...card } = await type(line, user)
  expect([card.title, visibleText(card)]).toEqual([`Waiting: ${line}`, expect.stringContaining('drill run pve1')])
  await world.chat.click('admin', id, 'cancel')
  await until(async () => (await readCard(id)).state === 'warning', 'the cancel')
}

beforeAll(async () => {
  world = await DrillWorld.start()
  const { sim } = world.installation
  await new Caller(sim).begin('POST', '/nodes/pve2/qemu', { vmid: 107, name: 'db', scsi0: 'local-lvm:1' })
  await new Caller(sim).begin('POST', '/nodes/pve3/qemu', { vmid: 108, name: 'base', scsi0: 'local-lvm:1' })
  await sim.cluster.clock.advance(40)

  // The drill stays queued until a test starts a worker.
  world.chat = await world.installation.bot('beside', world.more)
  drill = await world.confirmDrill('drill run pve1')
  await world.agree(drill, ({ job, state }) => job !== undefined && state === 'queued')
})
afterAll(() => world?.close())

test.each([
  ['vm set Win11 cores:2', 'operator'],
  ['vm create w1 node:pve1 iso:debian-12.iso disk:1G', 'operator'],
  ['vm migrate db pve1', 'operator'],
  ['ha add db', 'operator'],
  ['node drain pve2', 'operator'],
  ['ha disarm', 'admin'],
])('a queued drill holds back `%s` of the %s', expectWaiting)

test('unrelated work runs during the drill, and a guest that HA has moved stays held', async () => {
  const { clock } = world.installation.sim.cluster
  const cards = [
    await type('vm start db'),
    await type('vm clone base copy'),
    await type('vm create w2 iso:debian-12.iso disk:1G'),
  ]
  expect(cards.map(({ title }) => title).join()).not.toContain('Waiting')
  expect(fieldOf(cards[2]!, 'Node')).toMatch(/pve[23]/)

  // The drill is planned again only when the other jobs and their tasks are running.
  const { cluster } = world.installation.sim
  const isCloning = (): boolean => world.node('pve3').tasks.some(({ type }) => type === 'qmclone')
  const { redis } = world.installation.openKeyspace('beside')
  const lock = 'beside:lock:main:cluster'
  await redis.set(lock, cards[1]!.job!)
  await world.installation.localWorker('beside', world.more)
  await until(isCloning, 'the clone')
  await until(async () => (await readCard(cards[0]!.id)).state === 'running', 'the start')
  await redis.del(lock)

  await until(async () => {
    expect((await readCard(drill)).error).toBeUndefined()
    return world.node('pve1').tasks.some(({ type }) => type === 'stopall') || world.node('pve1').power !== 'on'
  }, 'the fault')

  clock.setSpeed(20)
  for (const { id } of cards) expect((await world.endOf(id)).message.state).toBe('ok')
  expect(guestsOf(world.installation).find(({ name }) => name === 'w2')!.node).not.toBe('pve1')

  world.device.isDeaf = true
  await world.advanceUntil(() => cluster.nodes[1]!.processes.has(100), 'the failover')
  await expectWaiting('vm shutdown Win11', 'admin')
})
