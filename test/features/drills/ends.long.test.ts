import { networkInterfaces } from 'node:os'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { parseRedisUrl } from '../../../src/config.ts'
import type { Message } from '../../../src/core/message.ts'
import { connect } from '../../../src/engine/store/redis.ts'
import { IncidentStore } from '../../../src/features/incidents/incident-store.ts'
import { cutPower, powerOn } from '../../../src/simulator/endpoints/nodes/node-power.ts'
import { visibleText } from '../../card-text.ts'
import { until, type WorkerProcess } from '../../fixtures/test-installation.ts'
import type { Listed } from '../../fixtures/web-chat.ts'
import { isWholeRun } from '../../sample.ts'
import { DrillWorld, hasAction } from './world.ts'

const wholeRunTest = test.runIf(isWholeRun)

let world: DrillWorld
let worker: WorkerProcess
const speed = 50

beforeAll(async () => {
  world = await DrillWorld.start()
  const { installation, more } = world
  ;[world.chat, worker] = await Promise.all([installation.bot('ends', more), installation.worker('ends', more)])
  await world.waitUntilHealthy()
  installation.sim.cluster.clock.setSpeed(speed)
})
afterAll(() => world?.close())

/** How often the power device was told to cut the power. */
const offs = () => world.device.told.filter((one) => one.includes('off')).length
const isRefused = ({ state }: Message) => state === 'refused'

/** The drill of an earlier test may have opened one. */
async function untilNoIncidentIsOpen(): Promise<void> {
  const { redis, prefix, recordCrypto } = world.installation.openKeyspace('ends')
  const store = new IncidentStore(redis, prefix, recordCrypto)
  const areAllResolved = async () =>
    (await store.newest()).every(({ state, isNotice }) => isNotice || state === 'resolved')
  await until(areAllResolved, 'the end of all incidents')
}

test('a HA guest with a local disk: the drill is refused with what to do first, in both languages', async () => {
  await world.startGuestWithoutHa(107, 'rooted')
  const { ha } = world.node('pve1').config
  ha.resources.set('vm:107', { sid: 'vm:107', type: 'vm', keys: { state: 'started' } })
  await world.advanceUntil(() => ha.manager.service_status?.['vm:107']?.running === 1, 'HA to pick up the VM')
  const inPlan = ({ title, state }: Message) => title.includes('pve1') && state !== 'running'
  const plan = await world.answerTo('drill plan pve1', inPlan, 'viewer')
  expect(visibleText(plan)).toContain('rooted (vm:107)')
  for (const [language, says, hint] of [
    [
      'en',
      'rooted (vm:107) cannot start on the other nodes, which lack something that it needs, such as a disk. For the cause and its repair: why GUEST',
      'drill plan pve1 kind:shutdown',
    ],
    [
      'es',
      'rooted (vm:107) en los otros nodos, a los que les falta algo que necesita, como un disco. Para ver la causa y su reparación: porqué GUEST',
      'simulacro plan pve1 tipo:apagado',
    ],
  ] as const) {
    const { error } = await world.answerTo('drill run pve1', isRefused, 'operator', language)
    expect(error?.says).toContain(says)
    expect(error?.hint).toContain(hint)
  }
  ha.resources.delete('vm:107')
  await world.advanceUntil(() => ha.manager.service_status?.['vm:107'] === undefined, 'HA to let go of the VM')
  await world.removeGuest(107)
})

test('no drill on the node that runs the bot, or through which alone it reaches the cluster', async () => {
  const { installation, more } = world
  const own = Object.values(networkInterfaces()).flatMap((all) => all ?? [])
  const { address } = own.find(({ family, internal }) => family === 'IPv4' && !internal) ?? own[0]!
  const pve1 = world.node('pve1')
  const { ip } = pve1
  installation.isLab = false
  try {
    const { clusters } = more as { clusters: [object] }
    const one = { ...clusters[0], endpoints: installation.sim.endpoints.slice(0, 1) }
    const chat = await installation.bot('one-endpoint', { ...more, clusters: [one] })
    Object.assign(pve1, { ip: address })
    await chat.say('operator', 'drill run pve1', 'ops', 'es')
    const { message } = await chat.card(isRefused, 'the refusal', 'ops')
    expect(message.error?.says).toContain('Quorum o su Redis están en pve1')
    expect(message.error?.says).toContain('Quorum llega al clúster solo por pve1')
    await chat.close()
  } finally {
    Object.assign(pve1, { ip })
    installation.isLab = true
  }
})

test('drill done ends the waiting for a node, and the report says who ended it', async () => {
  world.device.isDeaf = true
  const nothing = await world.answerTo('drill done', isRefused)
  expect(nothing.error?.hint).toContain('drill history')
  const card = await world.orderDrill('drill run pve1 kind:power')
  const early = await world.answerTo('drill done', ({ error }) => error !== undefined)
  expect(early.error).toMatchObject({ code: 'not-waiting', says: expect.stringContaining('drill abort') })
  await world.chat.card(
    ({ title }, { threadId }) => threadId === card && title === 'Please power on pve1',
    'that a person is asked',
    'ops',
  )
  const answer = await world.answerTo('drill done', ({ title }) => /stops waiting$/.test(title))
  expect(answer.text).toContain('the people on call are told that the node is down')
  const { message } = await world.endOf(card)
  expect(message).toMatchObject({ state: 'failed', error: { code: 'never-back' } })
  const report = (await world.thread(card)).find(({ table }) => table !== undefined)!
  expect(visibleText(report)).toContain('operator handled pve1')
  expect(visibleText(report)).toContain('node wake pve1')
  expect(report.table!.rows[0]!.slice(2, 3)).toEqual(['pve2 ✅'])
  world.device.isDeaf = false
  await world.answerTo('node wake pve1', ({ title }) => /^pve1 is online/.test(title))
  await world.waitUntilHealthy()
})

wholeRunTest(
  'a power device that obeys but returns an error: the node gets its power back, and the card says what to start',
  async () => {
    await world.startGuestWithoutHa(107, 'db')
    world.device.isBroken = true
    const card = await world.orderDrill('drill run pve1 kind:power accept:db')
    const { message } = await world.endOf(card)
    expect(message).toMatchObject({ state: 'failed', error: { code: 'device-failed' } })
    expect(visibleText(message)).toContain('vm start 107')
    expect(world.device.told.slice(-2)).toEqual(['pve1 {"power":"off"}', 'pve1 {"power":"on"}'])
    await until(() => world.node('pve1').power === 'on', 'pve1')
    world.device.isBroken = false
    await world.waitUntilHealthy()
    await world.removeGuest(107)
  },
)

test.each([
  ['the fault', /^(?:step|intent):(?:inject|measure)/, { state: 'ok' }],
  ['the whole drill', /^(?:step|intent):/, { state: 'failed', error: { code: 'checks-failed' } }],
] as const)(
  'a worker is killed, and Redis has lost what it stored last: %s is not repeated, and the node is restored',
  async (_, forgotten, expected) => {
    const { installation, more } = world
    const pve1 = world.node('pve1')
    const before = offs()
    const card = await world.confirmDrill('drill run pve1 kind:power')
    // The minutes until the approval are no downtime, even if only the time of the order is left of the drill.
    await installation.sim.cluster.clock.advance(180)
    await world.agree(card)
    await until(() => pve1.power === 'off', 'the power loss')
    const redis = connect(parseRedisUrl(installation.redis.url)!, 'queue', () => {})
    const [run] = (await redis.keys('ends:run:*')).filter((key) => key.endsWith(card.replace(/^c-/, 'j-')))
    await until(async () => (await redis.hexists(run!, 'step:inject')) === 1, 'the fault to be stored')
    // The clock stands still while no worker runs, so that a slow start does not count as downtime.
    installation.sim.cluster.clock.setSpeed(0)
    await worker.kill9()
    const lost = (await redis.hkeys(run!)).filter((field) => forgotten.test(field))
    expect(lost).toContain('step:inject')
    await redis.hdel(run!, ...lost)
    redis.disconnect()
    // Now HA would move nothing, so the drill could not begin again.
    await world.advanceUntil(() => world.node('pve2').processes.has(100), 'the recovery')
    worker = await installation.worker('ends', more)
    await installation.expireLocks('ends')
    installation.sim.cluster.clock.setSpeed(speed)
    const { message } = await world.endOf(card)
    expect(message, JSON.stringify(message)).toMatchObject(expected)
    await until(() => pve1.power === 'on', 'pve1')
    expect(offs() - before).toBe(1)
    await world.waitUntilHealthy()
  },
)

wholeRunTest('an incident that closes between the question and Confirm does not make a new plan', async () => {
  const { installation, more, chat } = world
  const { cluster } = installation.sim
  const before = (await chat.messages('ops')).at(-1)?.seq ?? 0
  cutPower(cluster, world.node('pve3'))
  const isAlert = (message: Message, { seq, threadId }: Listed) =>
    seq > before && threadId === undefined && /pve3.*offline/.test(message.title)
  const incident = await chat.card(isAlert, 'the incident', 'ops')

  // Without a worker the incident stays open while the node comes back.
  await worker.stop()
  powerOn(cluster, world.node('pve3'))
  await world.waitUntilHealthy()
  await chat.say('operator', 'drill run pve1 kind:power', 'ops')
  const isQuestion = (message: Message, { seq }: Listed) => seq > incident.seq && hasAction(message, 'confirm')
  const asked = await chat.card(isQuestion, 'the question', 'ops')
  expect(visibleText(asked.message)).toContain('Incidents are open')

  worker = await installation.worker('ends', more)
  await chat.card(({ state }, { id }) => id === incident.id && state === 'ok', 'the end of the incident', 'ops')
  await untilNoIncidentIsOpen()
  await chat.click('operator', asked.id, 'confirm')

  const isAnswer = (_: Message, { id, revision }: Listed) => id === asked.id && revision > asked.revision
  const { message } = await chat.card(isAnswer, 'the answer to Confirm', 'ops')
  expect(hasAction(message, 'approve'), JSON.stringify(message)).toBe(true)
  expect(visibleText(message)).not.toContain('Incidents are open')
})

test('a drill whose approver loses the rights stops and restores the node', async () => {
  const { installation, more } = world
  const pve1 = world.node('pve1')
  const before = offs()
  const card = await world.orderDrill('drill run pve1 kind:power')
  await until(() => pve1.power === 'off', 'the power loss')
  await worker.kill9()
  // For the next worker the approver is no longer an admin.
  const roles = [{ role: 'operator', who: ['web:operator'] }]
  await installation.localWorker('ends', { ...more, roles })
  await installation.expireLocks('ends')
  const { message } = await world.endOf(card)
  expect(message).toMatchObject({ state: 'warning', title: expect.stringContaining('stopped') })
  expect(visibleText(message)).toContain('the person who ordered or approved it no longer has the rights')
  expect(visibleText(message)).toContain('This could not be undone: pve1 went down, and with it Win11 (vm:100)')
  expect(pve1.power).toBe('on')
  expect(offs() - before).toBe(1)
})

test('without a valid approval nothing is done, and the card says so', async () => {
  await world.waitUntilHealthy()
  const { told } = world.device
  const before = told.length
  for (const [who, how, title] of [
    ['operator', 'cancel', /^Cancelled: drill run pve1/],
    ['admin', 'reject', /^Rejected: drill run pve1/],
  ] as const) {
    const card = await world.confirmDrill('drill run pve1 kind:power')
    await world.chat.click(who, card, how)
    const gone = await world.chat.card((message, { id }) => id === card && title.test(message.title), how, 'ops')
    expect(gone.message.text).toContain('Nothing was done.')
  }
  // Only the worker has the new roles, not the bot.
  const card = await world.orderDrill('drill run pve1 kind:power')
  const { message } = await world.endOf(card)
  expect(message).toMatchObject({ state: 'failed', error: { code: 'not-allowed' } })
  expect(told.length).toBe(before)
  expect(world.node('pve1').power).toBe('on')
})
