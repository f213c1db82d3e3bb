/** Alerts go only to people who can act on them, and skipping someone neither loses nor delays an alert. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest'
import { type Runtime, strings } from '../../../../src/app/runtime.ts'
import { AlarmMemory } from '../../../../src/app/store-alarm/memory.ts'
import type { OncallPlan } from '../../../../src/cluster/access/oncall-plan.ts'
import { RememberedGroups } from '../../../../src/cluster/access/remembered-groups.ts'
import { type Grant, type Groups, type Membership, noGroups, type Person } from '../../../../src/core/roles.ts'
import { alertAgain } from '../../../../src/features/incidents/alerts.ts'
import { applyEvents } from '../../../../src/features/incidents/apply-events.ts'
import { mayClick } from '../../../../src/features/incidents/cards/click-rights.ts'
import { createRenderContext } from '../../../../src/features/incidents/cards/incident-lines.ts'
import { FirstLook } from '../../../../src/features/incidents/oncall/first-look.ts'
import { OncallNotifier } from '../../../../src/features/incidents/oncall/oncall-notifier.ts'
import { OncallStore } from '../../../../src/features/incidents/oncall/oncall-store.ts'
import type { PushQueue } from '../../../../src/features/incidents/oncall/push/push-queue.ts'
import { isResponder } from '../../../../src/features/incidents/oncall/responders.ts'
import { startingWith } from '../../../../src/features/incidents/oncall/rotation.ts'
import { visibleText } from '../../../card-text.ts'
import { CommandHarness } from '../../../commands/fixtures/harness.ts'
import { TestRedis } from '../../../fixtures/test-redis.ts'
import { Installation } from '../installation.ts'
import { createDirectory } from './directory.ts'

let redis: TestRedis
let site: CommandHarness

beforeAll(async () => {
  redis = await TestRedis.start()
  site = await CommandHarness.open()
})
afterAll(() => Promise.all([site.close(), redis.close()]))

const people: Person[] = [
  { name: 'ana', ids: ['slack:UANA', 'discord:7'] },
  { name: 'luis', ids: ['slack:ULUIS'] },
  { name: 'eva', ids: ['slack:UEVA'] },
]
const luisIsOperator: Grant = { role: 'operator', who: ['luis'] }
const inOperatorGroup: Groups = { ids: ['slack:group:S1'], isComplete: true }
const nowMs = Date.parse('2026-01-06T12:00:00Z')
const plan: OncallPlan = {
  tz: 'UTC',
  rotation: startingWith({ everyone: ['ana', 'luis'], handoff: { weekday: 1, minute: 0 } }, nowMs, 'UTC'),
  policy: {
    critical: [
      { afterMs: 0, notify: ['channel', 'person'] },
      { afterMs: 300_000, notify: ['next'] },
    ],
    warning: [],
    info: [],
  },
}

/** Lets a node of `main` fail while ana is on call and luis is next. The test may change `grants` afterwards. */
async function failNode(grants: Grant[], membership?: Membership, firstLook?: FirstLook) {
  const directory = createDirectory(grants, people, membership)
  const renderContext = createRenderContext(strings, directory.access, { language: 'en', tz: 'UTC' })
  const installation = new Installation(redis, directory.access, [], nowMs)
  const services = installation.openProcess()

  const at = new Date(nowMs).toISOString()
  const event = { kind: 'node.lost', cluster: 'main', key: 'k1', severity: 'critical', at, node: 'pve1' } as const
  const [incident] = applyEvents([], [event], { now: nowMs, severities: {}, makeId: () => 'abc123' })
  await services.store.commit('main', [{ before: undefined, after: incident! }])

  const pushed: string[] = []
  const notifier = new OncallNotifier({
    ...services,
    oncall: new OncallStore({ ...services, plan }),
    directory,
    ...(firstLook && { firstLook }),
    pushQueue: { add: async ({ person }: { person: string }) => pushed.push(person) } as unknown as PushQueue,
    renderContextOf: async () => renderContext,
  })

  /** Sends what is due, and returns the state of the direct messages so far, by account. */
  async function notify(): Promise<Record<string, string | undefined>> {
    await notifier.notify()
    const cards = await Promise.all((await installation.cardKeys()).map((key) => installation.cards.get(key)))
    return Object.fromEntries(cards.map((card) => [card!.target, card!.message.state]))
  }
  const resolve = () =>
    services.incidents.act(incident!.id, { kind: 'resolve', by: 'slack:ULUIS' }, { target: 'slack:C-main' })
  return { installation, services, id: incident!.id, pushed, notify, resolve }
}

describe('an alert', () => {
  test.each<[string, Grant]>([
    ['limited to another cluster', { role: 'admin', who: ['ana'], clusters: ['annex'] }],
    ['limited to a pool', { role: 'operator', who: ['ana'], pools: ['web'] }],
    ["limited to another cluster's channel", { role: 'operator', who: ['ana'], channels: ['slack:C-annex'] }],
    ['a viewer', { role: 'viewer', who: ['ana'] }],
    ['not in the group of operators', { role: 'operator', who: ['slack:group:S1'] }],
    ['without a role', { role: 'admin', who: ['eva'] }],
  ])('skips somebody who is %s, and goes to the next person at once', async (_who, grant) => {
    const { installation, pushed, notify } = await failNode([grant, luisIsOperator])
    expect(Object.keys(await notify())).toEqual(['slack:ULUIS'])

    installation.now += 300_000
    expect(Object.keys(await notify())).toEqual(['slack:ULUIS'])
    expect(pushed).toEqual(['luis', 'luis'])
  })

  test.each<[string, Grant, string]>([
    ['its cluster', { role: 'operator', who: ['ana'], clusters: ['main'] }, 'slack:UANA'],
    ["its cluster's channel", { role: 'operator', who: ['ana'], channels: ['slack:C-main'] }, 'slack:UANA'],
    ['a group', { role: 'operator', who: ['slack:group:S1'] }, 'slack:UANA'],
    ['their second account', { role: 'operator', who: ['discord:7'] }, 'discord:7'],
  ])('reaches an operator by %s', async (_how, grant, account) => {
    const { pushed, notify } = await failNode([grant, luisIsOperator], { groupsOf: async () => inOperatorGroup })

    expect(Object.keys(await notify())).toEqual([account])
    expect(pushed).toEqual(['ana'])
  })

  test('goes to an admin if nobody in the rotation can act', async () => {
    const { notify } = await failNode([
      { role: 'operator', who: ['ana', 'luis'], clusters: ['annex'] },
      { role: 'operator', who: ['slack:UROSA'] },
      { role: 'admin', who: ['eva'] },
    ])

    expect(Object.keys(await notify())).toEqual(['slack:UEVA'])
  })

  test('moves on when its recipient loses the role, and tells them nothing more', async () => {
    const grants: Grant[] = [luisIsOperator, { role: 'operator', who: ['ana'] }]
    const { installation, notify, resolve } = await failNode(grants)
    expect(await notify()).toEqual({ 'slack:UANA': 'failed' })

    grants.pop()
    // By now, her second account would be tried.
    installation.now += 31_000
    expect(await notify()).toEqual({ 'slack:UANA': 'failed', 'slack:ULUIS': 'failed' })

    await resolve()
    const states = await notify()
    expect(states['slack:UANA']).toBe('failed')
    expect(states['slack:ULUIS']).not.toBe('failed')
  })

  const team: Grant[] = [{ role: 'operator', who: ['ana', 'luis', 'eva'] }]

  test("about a worsening goes to the incident's owner first, and then to the person on call", async () => {
    const { installation, services, id, pushed, notify } = await failNode(team)
    await services.incidents.act(id, { kind: 'ack', by: 'slack:UEVA' }, {})
    const before = (await services.incidents.get(id))!
    await services.store.commit('main', [
      { before, after: { ...alertAgain(before, nowMs), version: before.version + 1 } },
    ])

    expect(Object.keys(await notify())).toEqual(['slack:UEVA'])
    installation.now += 300_000
    await notify()
    expect(pushed).toEqual(['eva', 'ana'])
  })

  test('is followed by one new message and push when somebody else ends the incident', async () => {
    const { installation, pushed, notify, resolve } = await failNode(team)
    await notify()
    installation.now += 300_000
    await notify()

    await resolve()
    await notify()
    await notify()
    const endKeys = (await installation.cardKeys()).filter((key) => key.startsWith('end.'))
    const ends = await Promise.all(endKeys.map((key) => installation.cards.get(key)))
    // Her first account didn't accept the alert, so her second one got it too.
    expect(ends.map((card) => card!.target).sort()).toEqual(['discord:7', 'slack:UANA'])
    expect(ends[0]!.message.title).toBe('Resolved: Node pve1 offline')
    expect(pushed).toEqual(['ana', 'luis', 'ana'])
  })

  test('that its owner never got is still followed by a message to them when the incident ends', async () => {
    const { installation, services, id, notify, resolve } = await failNode(team)
    await services.incidents.act(id, { kind: 'ack', by: 'slack:UANA' }, { target: 'slack:C-main' })
    expect(await notify()).toEqual({})

    await resolve()
    await notify()

    expect(await notify()).toEqual({ 'slack:UANA': 'ok' })
    expect(await installation.cardKeys()).toHaveLength(1)
  })

  test.each([
    ['until Quorum has looked at the cluster', { lookedAt: 1000, now: 2000 }],
    ['for 30 s at most', { lookedAt: -1000, now: 30_000 }],
  ])('about an older incident waits after a start %s', async (_until, later) => {
    const clock = { lookedAt: -1000, now: 0 }
    const firstLook = new FirstLook({
      clusterNames: ['main'],
      lookedAt: async () => clock.lookedAt,
      now: () => clock.now,
      incidentNow: () => nowMs + 1,
    })
    const { notify } = await failNode(team, undefined, firstLook)
    expect(await notify()).toEqual({})

    Object.assign(clock, later)
    expect(Object.keys(await notify())).toEqual(['slack:UANA'])
  })

  test('does not ask the bot for the groups of somebody whom a role names', async () => {
    const groupsOf = vi.fn(async () => noGroups)
    const { pushed, notify } = await failNode([{ role: 'operator', who: ['ana', 'luis', 'slack:*'] }], { groupsOf })

    await notify()
    expect([pushed, groupsOf.mock.calls]).toEqual([['ana'], []])
  })

  describe.each<[string, () => Promise<Groups>]>([
    ['the bot does not answer', () => new Promise(() => {})],
    ['the chat is down', async () => ({ ids: [], isComplete: false })],
    ['the chat only lists its members', async () => ({ ids: ['slack:*'], isComplete: false })],
  ])('while %s', (_outage, groupsOf) => {
    test('goes to the last known members of a group', async () => {
      const grants: Grant[] = [{ role: 'operator', who: ['slack:group:S1'] }]
      const keyspace = redis.newKeyspace()
      const members = new Set(['slack:UANA', 'slack:ULUIS'])
      const chat = { groupsOf: async (account: string) => (members.has(account) ? inOperatorGroup : noGroups) }
      const before = createDirectory(grants, people, chat, new RememberedGroups(chat, keyspace))
      expect([await isResponder('ana', 'main', before), await isResponder('luis', 'main', before)]).toEqual([
        true,
        true,
      ])
      members.delete('slack:UANA')
      expect(await isResponder('ana', 'main', before)).toBe(false)

      // A process that starts during the outage. Nobody has ever looked up eva.
      vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] })
      onTestFinished(() => void vi.useRealTimers())
      const during = createDirectory(grants, people, { groupsOf }, new RememberedGroups({ groupsOf }, keyspace))
      // Ask twice, because the first incomplete answer must not replace the stored groups.
      for (let round = 0; round < 2; round++) {
        const verdicts = Promise.all(['ana', 'luis', 'eva'].map((person) => isResponder(person, 'main', during)))
        await vi.advanceTimersByTimeAsync(3000)
        expect(await verdicts).toEqual([false, true, false])
      }
    })
  })

  test('does not lend its remembered groups to a command', async () => {
    const chatIsDown = { groupsOf: async () => ({ ids: [], isComplete: false }) }
    const remembered = { groupsOf: async () => inOperatorGroup }
    const { access } = createDirectory([{ role: 'operator', who: ['slack:group:S1'] }], people, chatIsDown, remembered)

    expect(await access.may('slack:ULUIS', 'viewer', { cluster: 'main', channel: 'slack:C-main' })).toBe(false)
  })

  test.each<[Grant[], boolean]>([
    [[], true],
    [[{ role: 'operator', who: ['carlos'], clusters: ['main'] }], true],
    [[{ role: 'operator', who: ['carlos'], clusters: ['annex'] }], false],
  ])('to somebody with only a push contact and the roles %j: %s', async (grants, isSent) => {
    expect(await isResponder('carlos', 'main', createDirectory(grants, [{ name: 'carlos', ids: [] }]))).toBe(isSent)
  })

  test('about a power cut without Redis goes to the person on call for that cluster', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'quorum-alarm-'))
    onTestFinished(() => rmSync(folder, { recursive: true }))
    const { access } = createDirectory([{ role: 'admin', who: ['ana'], clusters: ['annex'] }, luisIsOperator], people)
    const keyspace = redis.newKeyspace()
    const clusters = [{ name: 'main' }, { name: 'annex' }]
    const config = { clusters, people, channels: [], chat: { slack: {} }, oncall: plan }
    const runtime = { ...keyspace, requestRedis: keyspace.redis, config, access, audit: { log: {} }, now: () => nowMs }
    const start = () => new AlarmMemory(runtime as unknown as Runtime, { role: 'bot', path: join(folder, 'alarm') })
    const listOncall = (memory: AlarmMemory) => clusters.map(({ name }) => memory.findOncall(name)?.person)

    expect(listOncall(start())).toEqual(['luis', 'ana'])
    await start().readPeople()
    expect(listOncall(start())).toEqual(['luis', 'ana'])
  })
})

test("a role in the cluster's channel counts for a click on one's own alert, and on no other card", async () => {
  const rights = createDirectory([{ role: 'operator', who: ['web:ana', 'web:eva'], channels: ['slack:C-main'] }], [])
  const click = { card: 'i-a1.1.0.ana.web.ana', identity: 'web:ana', target: 'web:elsewhere' }

  expect(await mayClick(click, 'main', rights)).toBe(true)
  expect(await mayClick(click, 'annex', rights)).toBe(false)
  expect(await mayClick({ ...click, identity: 'web:eva' }, 'main', rights)).toBe(false)
  expect(await mayClick({ ...click, card: 'i-a1.web.elsewhere' }, 'main', rights)).toBe(false)
})

describe('with an operator of annex on call', () => {
  let harness: CommandHarness

  beforeEach(() => {
    harness = new CommandHarness(site.sim)
    harness.services.clusterNames = ['main', 'annex']
    harness.grants.push(
      { role: 'operator', who: ['web:nico'], clusters: ['annex'] },
      { role: 'operator', who: ['web:pia'], pools: ['web'] },
    )
    const turns = { everyone: ['web:nico', 'ana', 'web:viewer'], handoff: { weekday: 1, minute: 0 } }
    harness.oncall.plan.rotation = startingWith(turns, Date.now(), 'UTC')
    harness.incidents.begin('i-000001', { kind: 'node.lost', node: 'pve3' })
  })
  afterEach(() => harness.closeClients())

  const gap = 'web:nico cannot acknowledge the incidents of main, and gets no alerts about them.'
  const listPaged = () => harness.pages.sent.map(({ request }) => request.person)

  test('oncall who names the person of each cluster', async () => {
    const card = await harness.say('oncall who')

    expect(card.title).toBe('On call: ana (main), web:nico (annex)')
    expect(card.text).toContain(gap)
    expect(card.fields?.[0]?.value).toBe('ana (main)\nweb:nico → ana (annex)')
  })

  test('oncall who says that a turn ends with its swap', async () => {
    const until = Date.now() + 60_000
    await harness.oncall.addSwap({ person: 'ana', from: Date.now() - 1000, until, by: 'web:ana' })
    const { fields = [] } = await harness.say('oncall who')

    const swaps = fields.find(({ name }) => name === 'Swaps')!.value
    expect(fields.find(({ name }) => name === 'Turn ends')?.value).toBe(swaps.split(' to ')[1])
  })

  test('an operator of a pool learns why a command about the whole cluster is refused', async () => {
    expect(visibleText(await harness.say('why pve1', 'pia'))).toContain('limited to pools (web)')
  })

  test('oncall who shows a limited role nothing of the other cluster', async () => {
    await harness.oncall.openWindow({
      cluster: 'main',
      node: 'pve3',
      from: 0,
      until: Date.now() + 60_000,
      by: 'web:ana',
    })
    const card = await harness.say('oncall who', 'nico')

    expect(card.title).toBe('web:nico is on call')
    expect(visibleText(card)).not.toMatch(/\bmain\b|pve3/)
  })

  test.each(['oncall rotation nico ana', 'oncall set nico', 'oncall swap nico ana'])(
    '%s says which cluster is not covered',
    async (line) => {
      expect(await harness.say(line, 'admin')).toMatchObject({ state: 'warning', text: gap })
    },
  )

  test.each(['oncall rotation ana pia', 'oncall set viewer', 'oncall swap ana viewer'])(
    '%s refuses somebody who can act on no cluster',
    async (line) => {
      expect((await harness.say(line, 'admin')).error?.code).toBe('cannot-respond')
    },
  )

  test("page oncall reaches the person on call for the incident's cluster, or for the caller's", async () => {
    await harness.say('page oncall incident:i-000001')
    await harness.say('page oncall', 'nico')

    expect(listPaged()).toEqual(['ana', 'web:nico'])
  })

  test.each([
    ['page web:nico incident:i-000001', 'cannot-act'],
    ['page web:pia incident:i-000001', 'cannot-act'],
    ['page web:nico incident:i-000001 handover:true', 'cannot-take-over'],
  ])('%s is refused', async (line, code) => {
    expect((await harness.say(line)).error?.code).toBe(code)
    expect(listPaged()).toEqual([])
  })

  test('a page about the incident offers only people who can act', async () => {
    const { actions = [] } = await harness.say('page incident:i-000001')

    expect(actions.map(({ label }) => label)).toEqual(['Page ana', 'Page admin'])
  })
})
