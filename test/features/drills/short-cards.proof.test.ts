/** What people see of a drill and of a failover, in a cluster with one VM under HA (Win11) and one without (db). */
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest'
import { foldReplies } from '../../../src/core/cards/replies.ts'
import type { Message } from '../../../src/core/message.ts'
import { until } from '../../until.ts'
import { DrillWorld } from './world.ts'

let world: DrillWorld

beforeAll(async () => {
  world = await DrillWorld.start()
  const { installation, more } = world
  ;[world.chat] = await Promise.all([installation.bot('cards', more), installation.localWorker('cards', more)])
  await world.waitUntilHealthy()
  await world.startGuestWithoutHa(107, 'db')
  installation.sim.cluster.clock.setSpeed(20)
})
afterAll(() => world?.close())

// An open question would hold back the next test's line.
afterEach(async () => {
  for (const { id, message } of await world.chat.messages('ops')) {
    if (!message.actions?.some((action) => action.id === 'confirm')) continue
    await world.chat.click('admin', id, 'cancel')
    await world.chat.card(({ state }, card) => card.id === id && state !== 'waiting', 'the cancel', 'ops')
  }
})

const listLabels = ({ actions = [] }: Message): string[] => actions.map(({ label }) => label)
const listFieldNames = ({ fields = [] }: Message): string[] => fields.map(({ name }) => name)

async function ask(line: string, expected: RegExp, language?: string): Promise<Message> {
  return world.answerTo(line, ({ title, state }) => state !== 'running' && expected.test(title), 'admin', language)
}

test('a refusal names the guest in its sentence', async () => {
  const { error } = await world.answerTo('drill run pve1', ({ state }) => state === 'refused')
  expect(error?.says).toMatch(/db \(vm:107\) would be down until the drill ends. To agree, add accept:db$/)
})

test('the plan leads to the drill by a button', async () => {
  const plan = await ask('drill plan pve1', /^Drill on pve1/)
  expect(plan.actions).toMatchObject([{ line: 'drill run pve1 kind:shutdown accept:db' }])
})

test.each([
  ['en', /^Shut down pve1 as a drill\?$/, /^Win11 will be down .* db has no HA.*A colleague must approve/s],
  ['es', /^¿Apagar pve1 como simulacro\?$/, /^Win11 no funcionará .* db no tiene HA.*Otra persona debe aprobarlo/s],
])('the question says who will be down and who must approve: %s', async (language, title, text) => {
  const shown = await ask('drill run pve1 accept:db', title, language)

  expect(shown.text).toMatch(text)
  expect(shown.text).not.toContain('(')
  expect(shown.fields).toHaveLength(1)
  expect(shown.text).toMatch(/⚠.*qu[oó]rum/)
})

test('node shutdown begins with the guests', async () => {
  const shown = await ask('node shutdown pve1', /^Shut down node/)
  expect(shown.text).toMatch(/^Win11 will be down until HA starts it on pve2.*loses quorum.*will stop: db/s)
  expect(listFieldNames(shown)).toEqual(['Shutdown policy'])
})

test('the result is one card, and its thread has one reply for each thing', async () => {
  const card = await world.orderDrill('drill run pve1 accept:db')
  const statesWhileRestoring: string[] = []
  await until(async () => {
    const { message } = (await world.chat.messages('ops')).find(({ id }) => id === card)!
    const isRestoring = /^(?:Restore the node|Wait until the node)/.test(message.progress?.label ?? '')
    if (isRestoring) statesWhileRestoring.push(message.fields!.find(({ name }) => name === 'Guests')!.value)
    return ['ok', 'warning', 'failed'].includes(message.state)
  }, 'the end of the drill')
  expect(statesWhileRestoring[0]).toBe('Win11: running (pve2)')

  const shown = (await world.endOf(card)).message

  expect(shown.text).toContain('pve1 is back. After a power loss')
  expect(shown.image).toBeDefined()
  expect(listLabels(shown)).toEqual(['Report'])
  expect(listFieldNames(shown)).not.toContain('Kind')

  const replies = foldReplies((await world.thread(card)).map((message) => ({ message })))
  expect(
    replies
      .map(({ message }) => message.title)
      .filter((title) => /fenc|started on pve2|restarts|report|Timeline/.test(title)),
  ).toEqual([expect.stringMatching(/^Node pve1 is fenced/), 'VM 100 (Win11) started on pve2'])

  // The thread has no downtime of its own, and the card has that of the report.
  const report = await ask('drill report', /^Drill passed/)
  const [downtime] = report.table!.rows.find(([guest]) => guest === 'Win11 (vm:100)')![3]!.split(' (')
  expect(shown.title).toContain(`; downtime ${downtime}`)
})

test('status during a failure names the guests, and its button acknowledges', async () => {
  const { sim } = world.installation
  await world.waitUntilHealthy()
  sim.cluster.clock.setSpeed(5)
  const headers = { 'content-type': 'application/json' }
  await fetch(`${sim.control}/api/lab/nodes/pve1`, { method: 'POST', headers, body: '{"power":"off"}' })
  await world.chat.card(({ title }) => title === 'Node pve1 offline: 2 VMs affected', 'the incident', 'ops')

  const shown = await ask('status', /^Cluster main: pve1 offline, Win11 and db are affected$/)

  expect(listLabels(shown)).toEqual(['Acknowledge', 'Power on pve1', 'If pve1 stays down', 'Details'])
  expect(listFieldNames(shown).slice(0, 3)).toEqual(['What happens next', 'What to do', 'Quorum'])
  expect(listFieldNames(shown)).not.toContain('Jobs')

  const { id } = await world.chat.card(({ title }) => title === shown.title, 'the status', 'ops')
  await world.chat.click('admin', id, shown.actions![0]!.id)
  await world.chat.card(({ incidentState }) => incidentState === 'acknowledged', 'the acknowledgement', 'ops')
})
