import { randomBytes } from 'node:crypto'
import { describe, expect, test } from 'vitest'
import type { OncallPlan } from '../../../src/cluster/access/oncall-plan.ts'
import type { Card } from '../../../src/core/cards/outbox.ts'
import type { Grant } from '../../../src/core/roles.ts'
import { timestampsAsText } from '../../../src/core/time.ts'
import { Chain } from '../../../src/engine/audit/chain.ts'
import { Trail } from '../../../src/engine/audit/trail.ts'
import { RecordCrypto } from '../../../src/engine/store/record-crypto.ts'
import type { Redis } from '../../../src/engine/store/redis.ts'
import { startingWith } from '../../../src/features/incidents/oncall/rotation.ts'
import { Handovers } from '../../../src/features/recap/handovers.ts'
import type { DispatchServices } from '../../../src/orders/events.ts'
import { MemoryOncall } from '../../commands/fixtures/memory-oncall.ts'
import { MemoryLog } from '../../fixtures/memory-log.ts'
import { createDirectory } from '../incidents/oncall/directory.ts'
import { readerIn } from './sources.ts'

const hourMs = 3600_000
const weekMs = 168 * hourMs
/** A Monday at 09:00, at which ana hands over to luis. */
const handoffMs = Date.UTC(2026, 11, 28, 9)

const everyone = ['ana', 'luis', 'eva']
const people = everyone.map((name) => ({ name, ids: [`slack:${name}`] }))

/** The real handovers with their stores in memory, before a cluster that does not answer. */
function startTeam(changes: Partial<OncallPlan> = {}, grants: Grant[] = [{ role: 'operator', who: everyone }]) {
  const oncall = new MemoryOncall()
  const turns = { everyone, handoff: { weekday: 1, minute: 540 } }
  Object.assign(oncall.plan, { rotation: startingWith(turns, handoffMs - 1, 'UTC') }, changes)

  const cards = new Map<string, Card>()
  const values = new Map<string, string>()
  const redis = {
    get: async (key: string) => values.get(key),
    set: async (key: string, value: string) => values.set(key, value),
    del: async (key: string) => values.delete(key),
  }
  const refuse = () => Promise.reject(new Error('no route to host'))
  const chain = new Chain(randomBytes(32), 'test')
  const services = {
    ...createDirectory(grants, people),
    oncall,
    clusterNames: ['main'],
    trail: new Trail(chain, new MemoryLog(chain), () => []),
    incidents: { list: async () => [] },
    health: { unwatched: async () => [] },
    ownTokens: async () => ({ all: [] }),
    outbox: { find: async (key: string) => cards.get(key), put: async (card: Card) => cards.set(card.key, card) },
    hash: JSON.stringify,
  }
  const options = {
    redis: redis as unknown as Redis,
    prefix: 'test',
    recordCrypto: new RecordCrypto(randomBytes(32)),
    services: services as unknown as DispatchServices,
    clusters: { get: () => ({ resources: refuse, nodeTime: refuse }) as never },
    posts: () => [{ target: 'slack:C1', renderContext: readerIn('en') }],
    renderContextOf: async () => readerIn('en'),
  }

  /** Two workers that have just started look at the same time. */
  async function lookAt(...timesMs: number[]): Promise<string[]> {
    for (const nowMs of timesMs) {
      oncall.now = () => nowMs
      await Promise.all([new Handovers(options).postIfDue(), new Handovers(options).postIfDue()])
    }
    return [...cards.values()].map(({ target, message }) => `${target} ${timestampsAsText(message.title)}`)
  }
  return { oncall, services, cards, lookAt }
}

const inChannel = (from: string, to: string) => `slack:C1 On call: ${from} hands over to ${to}`
const toLuis = 'slack:luis You are on call since 28 Dec, 09:00 UTC, after ana'

describe('a handover', () => {
  test('is posted once with a mention and a direct message, also if the cluster does not answer', async () => {
    const { lookAt, cards } = startTeam()
    expect(await lookAt(handoffMs - 2000, handoffMs + 1000, handoffMs + 4000)).toEqual([
      inChannel('ana', 'luis'),
      toLuis,
    ])

    const [card] = cards.values()
    expect(card?.mentions).toEqual(['slack:luis'])
    expect(timestampsAsText(card!.message.text!)).toMatch(
      /^The shift of ana ended at 09:00 UTC\. main since 21 Dec, 09:00/,
    )
    expect(card?.message.fields?.[0]?.value).toContain('The cluster does not answer')
  })

  test('is not taken back by a worker whose clock is behind', async () => {
    expect(await startTeam().lookAt(handoffMs - 9000, handoffMs + 1000, handoffMs - 1000)).toHaveLength(2)
  })

  test('is posted late after a short stop, and not after a long one or an upgrade', async () => {
    expect(await startTeam().lookAt(handoffMs - 9 * hourMs, handoffMs + hourMs)).toContain(toLuis)
    expect(await startTeam().lookAt(handoffMs - hourMs, handoffMs + 3 * hourMs, handoffMs + 4 * hourMs)).toEqual([])
    expect(await startTeam().lookAt(handoffMs + 1000, handoffMs + 4000)).toEqual([])
  })

  test('names the right person after a stop of more than a shift', async () => {
    const [title] = await startTeam().lookAt(handoffMs - hourMs, handoffMs + weekMs + hourMs)
    expect(title).toBe(inChannel('luis', 'eva'))
  })

  test('is not posted without a rotation, or if the person stays the same', async () => {
    const alone = { everyone: ['ana'], handoff: { weekday: 1, minute: 540 } }
    expect(await startTeam({ rotation: undefined }).lookAt(handoffMs - 1000, handoffMs + 1000)).toEqual([])
    expect(await startTeam({ rotation: alone }).lookAt(handoffMs - 1000, handoffMs + 1000)).toEqual([])
  })

  test('follows a swap, and a handoff during it changes nothing', async () => {
    const { oncall, lookAt } = startTeam()
    await oncall.addSwap({ person: 'eva', from: handoffMs - hourMs, until: handoffMs + hourMs, by: 'slack:ana' })

    const titles = await lookAt(handoffMs - 2 * hourMs, handoffMs - hourMs, handoffMs, handoffMs + hourMs)
    const inChannels = titles.filter((title) => title.startsWith('slack:C1'))
    expect(inChannels).toEqual([inChannel('ana', 'eva'), inChannel('eva', 'luis')])
  })

  test('follows a new rotation', async () => {
    const { oncall, lookAt } = startTeam()
    await lookAt(handoffMs + hourMs)
    oncall.plan.rotation = { everyone: ['eva'], handoff: { weekday: 5, minute: 0 } }
    expect(await lookAt(handoffMs + hourMs + 3000)).toContain(inChannel('luis', 'eva'))
  })

  test('names, mentions and tells the person who can act on each cluster', async () => {
    const { services, lookAt, cards } = startTeam({}, [
      { role: 'operator', who: ['ana', 'eva'] },
      { role: 'operator', who: ['luis'], clusters: ['annex'] },
    ])
    services.clusterNames.push('annex')
    await lookAt(handoffMs - 1000, handoffMs + 1000)

    const [main, annex, ...direct] = cards.values()
    expect(main).toMatchObject({ cluster: 'main', mentions: ['slack:eva'] })
    expect(main?.message.title).toBe('On call: ana hands over to eva')
    expect(annex).toMatchObject({ cluster: 'annex', mentions: ['slack:luis'] })
    expect(direct.map(({ target, message }) => [target, message.fields?.[0]?.value])).toEqual([
      ['slack:eva', 'main'],
      ['slack:luis', 'annex'],
    ])
  })

  test('of two clusters to the same person sends one direct message', async () => {
    const { services, lookAt } = startTeam()
    services.clusterNames.push('annex')
    const inChannels = [inChannel('ana', 'luis'), inChannel('ana', 'luis')]
    expect(await lookAt(handoffMs - 1000, handoffMs + 1000)).toEqual([...inChannels, toLuis])
  })

  test('wakes nobody in the quiet hours: the person is told when they end', async () => {
    const { lookAt, cards } = startTeam({ quiet: { fromMinute: 22 * 60, toMinute: 10 * 60 } })
    expect(await lookAt(handoffMs - 1000, handoffMs, handoffMs + hourMs - 1000)).toEqual([inChannel('ana', 'luis')])
    expect([...cards.values()][0]?.mentions).toEqual([])
    expect(await lookAt(handoffMs + hourMs)).toEqual([inChannel('ana', 'luis'), toLuis])
  })
})
