import { afterAll, afterEach, beforeAll, beforeEach, expect, test } from 'vitest'
import type { Card } from '../../src/core/cards/outbox.ts'
import { commandButton } from '../../src/core/message.ts'
import { cutPower } from '../../src/simulator/endpoints/nodes/node-power.ts'
import { CommandHarness } from '../commands/fixtures/harness.ts'

let site: CommandHarness
let harness: CommandHarness

beforeAll(async () => {
  site = await CommandHarness.open()
  await site.machine(100, 'web1')
})
afterAll(() => site.close())

beforeEach(() => {
  harness = new CommandHarness(site.sim)
  const nowMs = Date.now()
  harness.services.now = () => nowMs
})
afterEach(() => harness.closeClients())

const listRequests = (): Card[] =>
  [...harness.outbox.cards.values()].filter(({ message }) => message.actions?.[0]?.id === 'run.ask.take')

/** Types a line that is refused, presses its button, and returns the answer to that. */
async function ask(line: string, who = 'viewer') {
  const refusal = await harness.say(line, who)
  await harness.click(refusal.key, refusal.actions![0]!.id, who)
  return harness.outbox.cards.get(harness.outbox.keys.at(-1)!)!.message
}

test.each(['node reboot pve3', '/node reboot pve3', 'please reboot pve3'])(
  'after "%s", an admin is one press from the confirmation',
  async (line) => {
    expect((await ask(line, 'operator')).title).toBe('Your request for admin goes to this channel')
    const { key, message, onlyTo } = listRequests()[0]!
    expect([message.quote, onlyTo]).toEqual(['node reboot pve3', undefined])

    const own = await harness.click(key, 'run.ask.take', 'operator')
    expect([own.reply?.error?.code, own.reply?.actions]).toEqual(['not-allowed', undefined])

    const taken = await harness.click(key, 'run.ask.take', 'admin')
    expect(taken.message.title).toBe('admin has taken the request of operator')
    expect(taken.reply).toMatchObject({ state: 'waiting', request: { by: 'admin' } })
    expect(harness.enqueued).toEqual([])
  },
)

test('a refusal names those who have the role as an approval does', async () => {
  expect((await harness.say('node reboot pve3')).error?.hint).toBe('Ask one of: admin')
})

test('a refused button can be asked for, but not a decision that already waits', async () => {
  const button = commandButton('vm start 100', 'Start')
  const message = { title: 'web1', state: 'info' as const, actions: [button] }
  await harness.outbox.put({ key: 'shown', target: 'web:general', stage: 0, message })
  const { reply } = await harness.click('shown', button.id, 'viewer')
  expect(reply?.actions).toMatchObject([{ label: 'Ask an operator', line: 'vm start 100' }])

  harness.grants.push({ role: 'admin', who: ['web:second'] })
  const { key } = await harness.say('vm delete web1', 'admin')
  await harness.click(key, 'confirm', 'admin')
  const approval = await harness.click(key, 'approve', 'viewer')
  expect([approval.reply?.error?.code, approval.reply?.actions]).toEqual(['not-allowed', undefined])
})

test('of two people who press at once, one runs it', async () => {
  await ask('vm start web1')
  const { key } = listRequests()[0]!
  await Promise.all(['operator', 'admin'].map((who) => harness.click(key, 'run.ask.take', who)))
  expect(harness.enqueued).toHaveLength(1)
})

test('the same request is posted once, and a fourth is refused', async () => {
  for (const node of ['pve1', 'pve2', 'pve3']) await ask(`node reboot ${node}`)
  expect((await ask('node reboot pve1')).title).toMatch(/already asked/)
  expect((await ask('vm start web1')).error?.code).toBe('asked-too-often')
  expect(listRequests()).toHaveLength(3)
})

test('a line is passed on without its secret', async () => {
  const refusal = await harness.say('ha set web1 comment:"password:hunter2"', 'viewer')
  await harness.click(refusal.key, refusal.actions![0]!.id, 'viewer')

  expect(JSON.stringify(listRequests())).toContain('password:[secret]')
  expect(JSON.stringify([...harness.outbox.cards])).not.toContain('hunter2')
})

test('an admin in another chat is mentioned there, with the cluster, but not for a stranger', async () => {
  harness.grants[0] = { role: 'admin', who: ['slack:U7'] }
  harness.services.channels.posts = () => ['slack:C1']
  harness.services.channels.clusterOf = () => 'main'
  harness.services.clusterNames = ['main', 'branch']

  await ask('node reboot pve3')
  const message = { quote: 'node reboot pve3 cluster:main' }
  expect(listRequests()).toMatchObject([{ target: 'slack:C1', mentions: ['slack:U7'], message }])
  expect((await harness.say('node reboot pve3', 'stranger')).actions).toBeUndefined()
})

const listPaged = () => harness.pages.sent.map(({ request }) => [request.person, request.incident?.id])

test('during an incident the request pages an admin, and only once', async () => {
  await ask('node reboot pve3', 'operator')
  expect(listPaged()).toEqual([])

  harness.incidents.begin('i-000001', { kind: 'node.lost', node: 'pve2' })
  const refusal = await harness.say('node reboot pve3', 'operator')
  expect(refusal.text).toBe('An incident is open, so "Ask an admin" pages admin.')
  const { reply } = await harness.click(refusal.key, 'run.ask.admin')
  expect(reply?.title).toBe('Paging admin: not acknowledged yet')
  expect(harness.pages.sent[0]?.request.text).toBe('Please run: node reboot pve3')
  expect((await ask('node reboot pve3', 'operator')).title).toMatch(/already asked/)

  const laterMs = Date.now() + 20 * 60_000
  harness.services.now = () => laterMs
  await harness.click(refusal.key, 'run.ask.admin')
  expect(listPaged()).toEqual([['web:admin', 'i-000001']])
})

test('a viewer, who may not page, wakes nobody during an incident either', async () => {
  harness.incidents.begin('i-000001', { kind: 'node.lost', node: 'pve2' })
  expect((await ask('node reboot pve3')).text).toMatch(/notifies nobody/)
  expect(listPaged()).toEqual([])
})

test('if the page is refused, the request still stands and the answer says that nobody was paged', async () => {
  harness.incidents.begin('i-000001', { kind: 'node.lost', node: 'pve2' })
  harness.services.pages.send = async () => ({ kind: 'limited', waitMs: 60_000 })
  expect((await ask('node reboot pve3', 'operator')).text).toMatch(/^No page was sent to admin/)
  expect(listRequests()).toHaveLength(1)
})

test("a dead node's steps offer an operator to page an admin for the move", async () => {
  await site.machine(101, 'db1', { node: 'pve3' })
  cutPower(site.sim.cluster, site.sim.cluster.nodes[2]!)
  await site.sim.cluster.clock.advance(360)
  const readSteps = (who: string) => harness.say('node recover pve3', who)
  expect((await readSteps('operator')).actions).toHaveLength(1)

  harness.incidents.begin('i-000001', { kind: 'node.lost', node: 'pve3' })
  expect((await readSteps('admin')).actions).toHaveLength(1)
  const steps = await readSteps('operator')
  expect(steps.actions?.map(({ label }) => label)).toEqual(['Ask an admin'])
  expect(steps.text).toContain('“Move the guests without HA” needs the role admin.')
  await harness.click(steps.key, 'run.ask.admin')
  expect(listPaged()).toEqual([['web:admin', 'i-000001']])
  expect(listRequests()[0]?.message.quote).toBe('node rescue pve3')
})
