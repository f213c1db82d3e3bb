/**
 * Tests that a card which waits ends by itself. The commands, buttons, loops, pages and removals are the real ones. The
 * incidents and the chat are in memory, no job runs, and `Date` is set by the test.
 */
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test, vi } from 'vitest'
import { openAlerts } from '../../src/app/features/incidents/alerts.ts'
import { PersonRemoval } from '../../src/app/removal/remove-person.ts'
import type { Runtime } from '../../src/app/runtime.ts'
import { type Card, CardStage } from '../../src/core/cards/outbox.ts'
import type { ActionId, State } from '../../src/core/message.ts'
import { RedisPendingOrders } from '../../src/engine/jobs/pending-orders.ts'
import { createRenderContext } from '../../src/features/incidents/cards/incident-lines.ts'
import { findPendingHandover } from '../../src/features/incidents/handover.ts'
import { pageClicks } from '../../src/features/incidents/oncall/pages/page-clicks.ts'
import { PageService } from '../../src/features/incidents/oncall/pages/page-service.ts'
import { PageStore } from '../../src/features/incidents/oncall/pages/page-store.ts'
import { parsePageId } from '../../src/features/incidents/oncall/pages/pages.ts'
import { watchWaits } from '../../src/orders/flow/review-cards.ts'
import { createRandom } from '../../src/simulator/base/random.ts'
import { visibleText } from '../card-text.ts'
import { CommandHarness, strings } from '../commands/fixtures/harness.ts'
import { TestRedis } from '../fixtures/test-redis.ts'

const minuteMs = 60_000
let redis: TestRedis
let site: CommandHarness
let harness: CommandHarness
let pages: PageService
let runtime: Runtime
let runBotLoop: () => Promise<void>

beforeAll(async () => {
  ;[redis, site] = await Promise.all([TestRedis.start(), CommandHarness.open()])
  await site.machine(100, 'web1')
})
afterAll(() => Promise.all([site.close(), redis.close()]))

beforeEach(() => {
  vi.useFakeTimers({ toFake: ['Date'] })
  harness = new CommandHarness(site.sim)
  const { services, incidents, outbox } = harness
  const keyspace = redis.newKeyspace()
  const cards = { get: async (key: string) => outbox.cards.get(key) as never }
  runtime = { ...keyspace, queueRedis: keyspace.redis, cards, now: Date.now } as unknown as Runtime
  pages = new PageService({
    store: new PageStore(keyspace),
    incidents,
    outbox,
    cards,
    audit: services.audit,
    strings,
    directory: { ...services, pages: harness.pages },
    identityOf: (person) => `web:${person}`,
    renderContextOf: async () => createRenderContext(strings, harness.access, { language: 'en', tz: 'UTC' }),
    now: Date.now,
  })

  services.pages = pages
  services.pendingOrders = new RedisPendingOrders(keyspace.redis, keyspace.prefix, keyspace.recordCrypto)
  services.cardClicks = [...services.cardClicks, pageClicks]
  services.channels.posts = () => ['web:general']
  services.alerts = openAlerts(runtime, services).alerts
  runBotLoop = watchWaits(services, async () => {})
})
afterEach(async () => {
  vi.useRealTimers()
  await harness.closeClients()
})

const listCards = (): Card[] => [...harness.outbox.cards.values()]
const listWaiting = (): Card[] => listCards().filter(({ message }) => message.state === 'waiting')
const read = (key: string) => harness.outbox.cards.get(key)!.message
const press = ({ key, target }: Card, action: ActionId, who: string) =>
  harness.click(key, action, who, undefined, target)

/** Moves the clock on, and runs the loops of the bot and the worker once. */
async function pass(ms = 1001): Promise<void> {
  vi.setSystemTime(Date.now() + ms)
  await runBotLoop()
  await pages.follow({ add: async () => {} })
}

/** Shows a result on the cards of all queued jobs, as a worker would. */
async function endJobs(state: State): Promise<void> {
  for (const { card } of harness.enqueued.splice(0)) {
    const message = { title: 'The job has ended', state }
    await harness.outbox.put({ ...harness.outbox.cards.get(card)!, message, stage: CardStage.final })
  }
}

describe('a request to an admin during an incident', () => {
  const incident = 'i-000001'

  async function ask() {
    const refusal = await harness.say('node reboot pve3')
    const cardCount = harness.outbox.keys.length
    await harness.click(refusal.key, 'run.ask.admin')
    const cards = listCards().slice(cardCount)
    return {
      request: cards.find(({ key }) => key.startsWith('r-'))!,
      page: cards.find(({ target }) => target === 'web:@admin')!,
      reply: cards.find(({ key }) => key.startsWith('c-'))!,
    }
  }

  /** Presses Run on the page, and returns the admin's confirmation. */
  async function take(page: Card): Promise<Card> {
    await press(page, 'run.ask.take', 'admin')
    return listWaiting().find(({ message }) => message.request?.by === 'admin')!
  }

  /** Returns the titles of the request, the page, the asker's reply and the note in the incident's thread. */
  function listTitles(cards: Record<string, Card>): string[] {
    const note = listCards().find(
      ({ key, thread }) => thread === `${incident}.web.general` && key.startsWith('trace-r-'),
    )
    return [...Object.values(cards), note!].map(({ key }) => read(key).title)
  }

  beforeEach(() => harness.incidents.begin(incident, { kind: 'node.lost', node: 'pve2' }))

  test('pages with its button, and each card shows the command once', async () => {
    const cards = await ask()
    await pass()

    expect(cards.request.message.title).toBe('operator asks admin to run a command')
    expect(cards.page.message.title).toBe('operator asks you to run a command')
    expect(cards.page.message.actions?.map(({ label }) => label)).toEqual([
      'Run this command',
      'Acknowledge',
      'Show incident',
    ])
    for (const { key } of Object.values(cards)) {
      const { title, text, quote, fields, request } = read(key)
      expect(JSON.stringify([title, text, quote, fields, request]).split('node reboot pve3')).toHaveLength(2)
    }
  })

  test('shows everywhere who took it, and then its outcome', async () => {
    const cards = await ask()
    await press(await take(cards.page), 'confirm', 'admin')
    await pass()
    expect(listTitles(cards)).toEqual(Array(4).fill('admin has taken the request of operator'))

    await endJobs('ok')
    await pass()
    await pass()

    expect(listTitles(cards)).toEqual(Array(4).fill('Done: admin ran the command for operator'))
  })

  test('can be asked again at once after Run and Cancel', async () => {
    const first = await ask()
    await press(await take(first.page), 'cancel', 'admin')

    const second = await ask()

    expect(read(first.reply.key).title).toMatch(/^Not done: admin took the request/)
    expect([second.request, second.page].map(({ message }) => message.actions?.[0]?.id)).toEqual([
      'run.ask.take',
      'run.ask.take',
    ])
  })

  test('counts as taken when an admin types its command', async () => {
    const cards = await ask()
    const { key: card } = await harness.say('node reboot pve3', 'admin')
    await harness.click(card, 'confirm', 'admin')
    const job = { ...harness.enqueued[0]!, state: 'queued' as const, createdAt: Date.now(), locks: [], upids: [] }
    harness.jobs.views.push(job)

    await pass()

    expect(listTitles(cards)).toEqual(Array(4).fill('admin has taken the request of operator'))
  })

  test('ends when the incident is resolved, and its button then runs nothing', async () => {
    const cards = await ask()
    await harness.incidents.act(incident, { kind: 'resolve', by: 'web:ana' })

    expect((await press(cards.page, 'run.ask.take', 'admin')).message.state).toBe('info')
    expect(listTitles(cards)).toEqual(Array(4).fill('Request of operator ended: the incident is resolved'))
    expect(listWaiting()).toEqual([])
  })
})

test('a handover that is hours old still ends with its incident', async () => {
  harness.incidents.begin('i-000001', { kind: 'node.lost', node: 'pve2' })
  const { key } = await harness.say('page admin handover:true')
  await pass(180 * minuteMs)
  expect(read(key).state).toBe('waiting')

  await harness.incidents.act('i-000001', { kind: 'resolve', by: 'web:ana' })
  await pass()

  expect(read(key).title).toBe('Handover from operator ended: the incident is resolved')
})

test('after each step of a seeded day, no card waits for something that is over', async () => {
  const random = createRandom(Number(process.env.PROOF_SEED ?? 108))
  const pick = <T>(choices: readonly T[]): T => choices[Math.floor(random.next() * choices.length)]!
  const operators = ['operator', 'op1', 'op2', 'op3', 'op4', 'op5']
  for (const name of operators.slice(1)) harness.grants.push({ role: 'operator', who: [`web:${name}`] })
  const removed: string[] = []
  /** When each card last changed. */
  const changes = new Map<string, { text: string; atMs: number }>()
  const findIncident = async () => (await harness.incidents.list({ live: true }))[0]

  async function askForRole(): Promise<void> {
    const who = pick(operators)
    const refusal = await harness.say(`node reboot ${pick(['pve1', 'pve2', 'pve3'])}`, who)
    await harness.click(refusal.key, 'run.ask.admin', who)
  }
  async function requestApproval(): Promise<void> {
    const who = pick(operators)
    await harness.click((await harness.say('vm delete web1', who)).key, 'confirm', who)
  }
  async function pressSomething(): Promise<void> {
    const card = pick(listWaiting().filter(({ message }) => message.actions?.length))
    if (!card) return
    const { id, offeredTo } = pick(card.message.actions!)
    const user = offeredTo?.user ?? card.onlyTo ?? card.target.replace('@', '').replace('general', 'admin')
    await press(card, id, user.replace('web:', ''))
  }
  async function handOver(): Promise<void> {
    const who = pick(operators)
    await harness.say('incident take', who)
    await harness.say(`page ${pick(operators)} handover:true`, who)
  }
  async function openOrResolveIncident(step: number): Promise<void> {
    const incident = await findIncident()
    if (incident && random.next() < 0.4) await harness.incidents.act(incident.id, { kind: 'resolve', by: 'web:admin' })
    if (!incident) harness.incidents.begin(`i-${String(step).padStart(6, '0')}`, { kind: 'node.lost', node: 'pve2' })
  }
  /** Removes an operator who has just begun one thing of each kind. */
  async function removeOperator(): Promise<void> {
    const name = operators.pop()!
    await harness.click((await harness.say('node reboot pve1', name)).key, 'run.ask.admin', name)
    for (const line of ['vm delete web1', 'please start web1', 'page operator help']) await harness.say(line, name)

    harness.grants.splice(
      harness.grants.findIndex(({ who }) => who.includes(`web:${name}`)),
      1,
    )
    await new PersonRemoval({ name, ids: [`web:${name}`] }, 'web:admin', runtime, harness.services).carryOut([])
    removed.push(name)
  }
  const steps: ((step: number) => Promise<unknown>)[] = [
    askForRole,
    requestApproval,
    pressSomething,
    pressSomething,
    pressSomething,
    handOver,
    openOrResolveIncident,
    () => harness.say(pick(['vm delete web1', 'please start web1', 'vm snapshot']), pick(operators)),
    async (step) => {
      const incident = await findIncident()
      await harness.say(
        `page ${pick(operators)} text:look${step} ${incident ? `incident:${incident.id}` : ''}`,
        'admin',
      )
    },
    () => endJobs(pick(['ok', 'failed'])),
  ]

  /** Returns why a waiting card shouldn't wait any more, or `undefined` if it may. */
  async function findReasonToEnd(card: Card): Promise<string | undefined> {
    const { key, target, onlyTo, message, roleRequest } = card
    const page = await pages.get(parsePageId(key) ?? key)
    const people = [target, onlyTo, message.request?.by, roleRequest?.asker, page?.request.by, page?.request.person]
    if (people.some((person) => removed.some((name) => person?.endsWith(name)))) return 'its person was removed'

    const incidentId = page?.request.incident?.id ?? roleRequest?.incident
    const incident = incidentId === undefined ? undefined : await harness.incidents.get(incidentId)
    if (incident?.state === 'resolved') return 'its incident is resolved'
    if (page?.request.isHandover)
      return findPendingHandover(incident!)?.page === page.request.id ? undefined : 'it was answered'

    const lifetimeMs = (page || roleRequest ? 60 : 15) * minuteMs
    return Date.now() - changes.get(key)!.atMs > lifetimeMs + 1 ? 'it has expired' : undefined
  }

  const endOfDayMs = Date.now() + 24 * 60 * minuteMs
  for (let step = 0; Date.now() < endOfDayMs; step++) {
    if (step % 40 === 39 && operators.length > 2) await removeOperator()
    else await pick(steps)(step)

    for (const { key, message } of listWaiting()) {
      const text = visibleText(message)
      if (changes.get(key)?.text !== text) changes.set(key, { text, atMs: Date.now() })
    }
    await pass(pick([2, 30, 120, 420, 1800]) * 1000)

    for (const card of listWaiting())
      expect(await findReasonToEnd(card), `${step}: ${card.message.title}`).toBeUndefined()
  }

  const incident = await findIncident()
  if (incident) await harness.incidents.act(incident.id, { kind: 'resolve', by: 'web:admin' })
  await pass(61 * minuteMs)
  await pass()
  expect(listWaiting()).toEqual([])
  expect(harness.reported).toEqual([])

  // The day proves little unless cards have ended in each of these ways.
  const titles = listCards()
    .map(({ message }) => message.title)
    .join('\n')
  for (const ending of [/^Expired: /m, /^Request .*ended/m, /^Page .* ended/m, /^Handover .* ended/m, /was removed/]) {
    expect(titles).toMatch(ending)
  }
})
