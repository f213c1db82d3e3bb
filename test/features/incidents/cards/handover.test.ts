/** Handovers through the real commands, buttons and page service. Only the incidents and the chat are in memory. */
import { afterAll, afterEach, beforeAll, beforeEach, expect, test } from 'vitest'
import type { Keyspace } from '../../../../src/engine/store/record-crypto.ts'
import { incidentCard } from '../../../../src/features/incidents/cards/incident-card.ts'
import { createRenderContext } from '../../../../src/features/incidents/cards/incident-lines.ts'
import { readAlerted } from '../../../../src/features/incidents/oncall/alerted.ts'
import { pageClicks } from '../../../../src/features/incidents/oncall/pages/page-clicks.ts'
import { PageService } from '../../../../src/features/incidents/oncall/pages/page-service.ts'
import { PageStore } from '../../../../src/features/incidents/oncall/pages/page-store.ts'
import { parsePageId } from '../../../../src/features/incidents/oncall/pages/pages.ts'
import { visibleText } from '../../../card-text.ts'
import { CommandHarness, strings } from '../../../commands/fixtures/harness.ts'
import { TestRedis } from '../../../fixtures/test-redis.ts'

const id = 'i-000001'
const channelCard = `${id}.web.general`
let redis: TestRedis
let site: CommandHarness
let harness: CommandHarness
let keyspace: Keyspace
let pages: PageService
let elapsedMs: number

const english = () => createRenderContext(strings, harness.access, { language: 'en', tz: 'UTC' })

beforeAll(async () => {
  redis = await TestRedis.start()
  site = await CommandHarness.open()
})
afterAll(() => Promise.all([site.close(), redis.close()]))

beforeEach(async () => {
  harness = new CommandHarness(site.sim)
  const { services, incidents, outbox } = harness
  elapsedMs = 0
  keyspace = redis.newKeyspace()
  pages = new PageService({
    store: new PageStore(keyspace),
    incidents,
    outbox,
    cards: { get: async (key) => outbox.cards.get(key) as never },
    audit: services.audit,
    strings,
    directory: { ...services, pages: harness.pages },
    identityOf: (person) => `web:${person}`,
    renderContextOf: async () => english(),
    now: () => Date.now() + elapsedMs,
  })
  services.pages = pages
  services.cardClicks = [...services.cardClicks, pageClicks]

  incidents.begin(id, { kind: 'node.lost', node: 'pve3' })
  await outbox.put({ key: channelCard, target: 'web:general', stage: 0, message: await readCard() })
  await harness.say('incident ack')
})
afterEach(() => harness.closeClients())

const readCard = async () => incidentCard((await harness.incidents.get(id))!, english())
const readHolder = async () => (await harness.incidents.get(id))?.ack?.by
const listSentTo = (target: string) => [...harness.outbox.cards.values()].filter((card) => card.target === target)
const listTitles = (target: string) => listSentTo(target).map(({ message }) => message.title)
const runWorker = () => pages.follow({ add: async () => {} })
const acceptAsAdmin = () => harness.click(listSentTo('web:@admin')[0]!.key, 'ack', 'admin')

test("an incident stays the first person's until the colleague accepts", async () => {
  expect((await readCard()).actions).toContainEqual({
    id: 'run.page.handover',
    label: 'Hand over',
    offeredTo: { role: 'operator', user: 'web:operator' },
  })
  const { reply: choice } = await harness.click(channelCard, 'run.page.handover')
  expect(choice?.actions?.map(({ label }) => label)).toEqual(['Hand over to ana', 'Hand over to admin'])
  await harness.click(harness.outbox.keys.at(-1)!, choice!.actions![1]!.id)

  expect(await readHolder()).toBe('web:operator')
  expect(visibleText(await harness.say('incident show'))).toMatch(
    /operator asked admin to take over .*Not accepted yet/,
  )
  expect(listTitles('web:@admin')).toEqual(['operator asks you to take over an incident'])
  expect((await harness.click(channelCard, 'run.page.accept', 'ana')).reply?.error?.code).toBe('not-offered')

  expect(await readAlerted(id, keyspace)).toMatchObject([{ way: 'web:admin' }])

  await acceptAsAdmin()
  expect((await acceptAsAdmin()).reply).toBeUndefined()
  expect(await readHolder()).toBe('web:admin')
  expect(listTitles('web:@admin')).toEqual(['You accepted the handover from operator'])
  expect(listTitles('web:@operator')).toEqual(['admin accepted the handover'])
  const shown = visibleText(await harness.say('incident show'))
  expect(shown).toContain('admin accepted the handover from operator')
  expect(shown).not.toContain('Not accepted yet')
})

test('the sender is told after ten minutes of silence, and the colleague can still accept on the card', async () => {
  await harness.say('page admin handover:true')
  await runWorker()
  expect(listTitles('web:@operator')).toEqual([])

  elapsedMs = 600_000
  await runWorker()
  expect(listTitles('web:@operator')).toEqual(['admin did not accept the handover within 10 minutes'])
  expect(await readHolder()).toBe('web:operator')

  await harness.click(channelCard, 'run.page.accept', 'admin')
  expect(await readHolder()).toBe('web:admin')
  expect(listTitles('web:@operator').at(-1)).toBe('admin accepted the handover')
})

test.each([
  ['incident take', 'ana', 'somebody else has taken the incident', 'web:ana'],
  ['incident take', 'operator', 'it was withdrawn or replaced', 'web:operator'],
  ['page ana handover:true', 'operator', 'it was withdrawn or replaced', 'web:operator'],
])('after "%s" by %s the offer can no longer be accepted', async (line, who, ending, holder) => {
  await harness.say('page admin handover:true')
  await harness.say(line, who)
  expect((await acceptAsAdmin()).reply?.error?.code).toBe('not-offered')
  await runWorker()
  expect(listTitles('web:@admin')).toEqual([`Handover from operator ended: ${ending}`])
  expect(await readHolder()).toBe(holder)
})

test('an incident that resolves ends its handover', async () => {
  await harness.say('page admin handover:true')
  await harness.incidents.act(id, { kind: 'resolve', by: 'web:ana' })
  await runWorker()
  expect(listTitles('web:general')).toContain('Handover to admin ended: the incident is resolved')
  expect(listSentTo('web:@admin')[0]?.message.actions?.map(({ label }) => label)).toEqual(['Show incident'])
  expect((await harness.say('page admin handover:true')).error?.code).toBe('nothing-to-hand-over')
})

test('a colleague who has lost the role cannot accept', async () => {
  await harness.say('page admin handover:true')
  harness.grants[0] = { role: 'viewer', who: ['web:admin'] }
  expect((await acceptAsAdmin()).reply?.error?.code).toBe('cannot-take-over')
  expect(await readHolder()).toBe('web:operator')
})

test.each([
  ['page viewer handover:true', 'operator', 'cannot-take-over'],
  ['page operator handover:true', 'operator', 'handover-to-self'],
  ['page admin handover:true', 'ana', 'already-acknowledged'],
])('"%s" by %s is refused', async (line, who, code) => {
  expect((await harness.say(line, who)).error?.code).toBe(code)
  expect((await harness.incidents.get(id))?.handover).toBeUndefined()
})

test('a name that fits nobody leads to the choice of colleagues', async () => {
  expect((await harness.say('page nobody handover:true')).title).toBe('Who should take over?')
})

test("of several incidents it takes the sender's own, or asks by title", async () => {
  harness.incidents.begin('i-000002', { kind: 'node.lost', node: 'pve2' })
  expect((await harness.say('page handover:true')).fields?.[0]?.value).toBe('Node pve3 offline')

  await harness.say('incident ack i-000002')
  const { actions = [] } = await harness.say('page admin handover:true')
  expect(actions.map(({ label }) => label)).toEqual(['Node pve3 offline', 'Node pve2 offline'])
})

test.each([
  'hand this over to admin, im going to bed',
  'pásale esto a admin',
  'hand it off to ana',
  'can you pass this incident to ana',
  'reassign the incident to admin please',
  'handover to ana',
  'traspasa el incidente a ana, me voy a dormir',
  'pásaselo a ana',
])('"%s" offers the handover', async (line) => {
  const card = await harness.say(line)
  expect(card.actions?.[0]?.line).toMatch(/^page (?:person:)?(?:admin|ana) .*handover:true/)
})

test('a command that needs one of several incidents lists their titles', async () => {
  harness.incidents.begin('i-000002', { kind: 'node.lost', node: 'pve2' })
  expect((await harness.say('incident take')).error?.says).toBe(
    'Several incidents are open: Node pve3 offline (i-000001); Node pve2 offline (i-000002).',
  )
})

test('somebody who has lost the role hears nothing more of a handover', async () => {
  await harness.say('page admin handover:true')
  harness.grants[1] = { role: 'operator', who: ['web:operator'], pools: ['web'] }
  await acceptAsAdmin()

  expect(await readHolder()).toBe('web:admin')
  expect(listTitles('web:@operator')).toEqual([])
})

test('a page about an incident is neither pushed nor updated once its recipient has lost the role', async () => {
  await harness.say(`page admin incident:${id}`)
  const [sent] = listSentTo('web:@admin')
  const pageId = parsePageId(sent!.key)!
  expect(await pages.readSubject(pageId, 'web:admin')).toMatchObject({ isWaiting: true })

  harness.grants[0] = { role: 'admin', who: ['web:admin'], clusters: ['annex'] }
  expect(await pages.readSubject(pageId, 'web:admin')).toMatchObject({ isWaiting: false })

  await pages.acknowledge(pageId, { by: 'web:admin', via: 'button' }, 'web:admin')
  expect(listSentTo('web:@admin')).toEqual([sent])
})
