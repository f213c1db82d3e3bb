/** Who reads and writes what in the web chat with sign-in, through a real bot and worker. */
import { randomBytes } from 'node:crypto'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { WebSignIn } from '../../../src/cluster/access/web-sign-in.ts'
import { parseRedisUrl } from '../../../src/config.ts'
import { type Action, commandButton } from '../../../src/core/message.ts'
import { BullOutbox } from '../../../src/engine/messaging/outbox.ts'
import { connect, type Redis } from '../../../src/engine/store/redis.ts'
import { setPower } from '../../engine/store/releases/history.ts'
import { listenTo } from '../../fixtures/event-stream.ts'
import { TestInstallation, until } from '../../fixtures/test-installation.ts'
import { Caller } from '../../simulator/calls.ts'
import { signInTo, type Visitor } from './visitor.ts'

const prefix = 'audience'
/** `ops` has the name of a channel, and `eva` has no role. */
const names = ['admin', 'vera', 'ana', 'ops', 'cleo', 'axel', 'pia', 'paul', 'lars', 'eva'] as const
const roles = [
  { role: 'admin', who: ['admin'] },
  { role: 'viewer', who: ['vera'] },
  { role: 'operator', who: ['ana', 'ops'], channels: ['web:ops'] },
  { role: 'operator', who: ['cleo'], clusters: ['main'] },
  { role: 'operator', who: ['axel'], clusters: ['annex'] },
  { role: 'operator', who: ['pia', 'paul'], pools: ['web'] },
  { role: 'operator', who: ['lars'], pools: ['lab'] },
]

let installation: TestInstallation
let annex: TestInstallation
let redis: Redis
let outbox: BullOutbox
let url: string
let team: Record<(typeof names)[number], Visitor>

async function createGuests({ sim }: TestInstallation): Promise<void> {
  const caller = new Caller(sim)
  for (const [vmid, name] of [
    [100, 'web1'],
    [101, 'db1'],
  ] as const) {
    await caller.call('POST', '/nodes/pve1/qemu', { vmid, name, memory: 512 })
  }
  caller.player.close()
  await sim.cluster.clock.advance(30)
  sim.cluster.nodes[0]!.config.access.pools.set('web', { poolid: 'web', vmids: new Set([100]), storages: new Set() })
}

beforeAll(async () => {
  ;[installation, annex] = await Promise.all([TestInstallation.start({ speed: 20 }), TestInstallation.start()])
  await createGuests(installation)
  const describeCluster = (name: string, { sim }: TestInstallation) => ({
    name,
    endpoints: sim.endpoints,
    tokens: { read: sim.readToken, act: sim.token },
    tls: { fingerprints: sim.fingerprints },
  })
  const env = await installation.environment(prefix, {
    clusters: [describeCluster('main', installation), describeCluster('annex', annex)],
    chat: { web: { listen: '127.0.0.1:0', signIn: 'link' } },
    channels: [{ cluster: 'main', post: ['web:ops'] }, { post: ['web:all'] }],
    people: names.map((name) => ({ name, ids: [`web:${name}`] })),
    roles,
  })
  url = (await installation.both(env)).url

  const { recordCrypto } = installation
  redis = connect(parseRedisUrl(installation.redis.url)!, 'queue', () => {})
  outbox = new BullOutbox(redis, prefix, recordCrypto)
  const signIn = new WebSignIn({ redis, prefix, recordCrypto, now: Date.now, random: randomBytes })
  const entries = names.map(async (name) => [name, await signInTo(url, name, signIn, recordCrypto)])
  team = Object.fromEntries(await Promise.all(entries))
})

afterAll(async () => {
  await outbox.close()
  redis.disconnect()
  await Promise.all([installation.close(), annex.close()])
})

/** Returns the names of everybody who finds the message in a channel. */
async function readersOf(channel: string, id: string): Promise<string[]> {
  const found = await Promise.all(names.map(async (name) => ((await team[name].ids(channel)).includes(id) ? name : [])))
  return found.flat()
}

describe('a message in a channel', () => {
  test('about a cluster is read by the roles that cover it, and the typed line only by unlimited ones', async () => {
    const { id, line } = await team.vera.answerTo('all', 'vm list cluster:main')
    expect(await readersOf('all', id)).toEqual(['admin', 'vera', 'cleo'])
    expect(await readersOf('all', line)).toEqual(['admin', 'vera'])
  })

  test('that can show any cluster is not for a role of the cluster in whose channel it is', async () => {
    const { id } = await team.admin.answerTo('ops', 'job list')
    expect(await readersOf('ops', id)).toEqual(['admin', 'vera', 'ana', 'ops'])
  })

  test('that lists a pool is read by the colleagues in that pool', async () => {
    const { id, line } = await team.pia.answerTo('ops', 'vm list')
    expect(await readersOf('ops', id)).toEqual(['admin', 'vera', 'ana', 'ops', 'cleo', 'pia', 'paul'])
    expect(await readersOf('ops', line)).toEqual(['admin', 'vera', 'ana', 'ops', 'pia'])
  })

  test('about a guest in a pool is also for that pool if an unlimited role asked', async () => {
    const { id } = await team.admin.answerTo('ops', 'vm show web1')
    expect(await readersOf('ops', id)).toEqual(['admin', 'vera', 'ana', 'ops', 'cleo', 'pia', 'paul'])
  })

  test('without an audience is only for unlimited roles, until an edit gives it one', async () => {
    const card = { key: 'plain', target: 'web:all', stage: 0, message: { title: 'Plain', state: 'info' } } as const
    await outbox.put(card)
    await team.admin.card('all', ({ id }) => id === 'plain')
    expect(await readersOf('all', 'plain')).toEqual(['admin', 'vera'])

    await outbox.put({ ...card, cluster: 'annex' })
    await team.axel.card('all', ({ id }) => id === 'plain')
    expect(await readersOf('all', 'plain')).toEqual(['admin', 'vera', 'axel'])

    const stream = await listenTo(`${url}/api/stream?channel=all`, team.axel.headers)
    await outbox.put({ ...card, cluster: 'annex', onlyTo: 'web:admin' })
    await until(() => stream.heard.find(({ event, data }) => event === 'withdrawn' && data === 'plain'), 'the event')
    stream.close()
    expect(await readersOf('all', 'plain')).toEqual(['admin'])
  })

  test('has only the buttons that its reader can use, and one highlight', async () => {
    const actions: Action[] = [
      { ...commandButton('cluster join', 'Join'), style: 'primary' },
      { ...commandButton('vm start web1', 'Start'), style: 'primary' },
      { id: 'ack', label: 'Take over', offeredTo: { role: 'operator', except: 'web:cleo' } },
      { id: 'confirm', label: 'Accept', offeredTo: { user: 'web:vera' } },
      { ...commandButton('status', 'Ask an admin'), offeredTo: { below: 'admin' } },
    ]
    const message = { title: 'Buttons', state: 'info', actions } as const
    await outbox.put({ key: 'buttons', target: 'web:ops', stage: 0, cluster: 'main', message })

    async function listButtons(name: keyof typeof team): Promise<string> {
      const { actions = [] } = (await team[name].card('ops', ({ id }) => id === 'buttons')).message
      return actions.map(({ label, style }) => (style ? `[${label}]` : label)).join(', ')
    }
    expect(await listButtons('admin')).toBe('[Join], Start, Take over')
    expect(await listButtons('ana')).toBe('[Start], Take over, Ask an admin')
    expect(await listButtons('cleo')).toBe('[Start], Ask an admin')
    expect(await listButtons('vera')).toBe('Accept, Ask an admin')
  })

  test('about a change in a pool can be approved by a colleague in that pool, and clicked by nobody outside', async () => {
    const { id } = await team.pia.answerTo('ops', 'vm delete web1')
    await team.pia.click(id, 'confirm')
    const asksForApproval = (actions: { id: string }[] = []) => actions.some((action) => action.id === 'approve')
    const copy = await team.paul.card('all', ({ message }) => asksForApproval(message.actions))
    expect(await readersOf('all', copy.id)).toEqual(['admin', 'vera', 'cleo', 'pia', 'paul'])

    for (const outsider of [team.lars, team.axel, team.eva]) {
      expect(await outsider.click(id, 'approve')).toMatchObject({ status: 404, error: { code: 'unknown-message' } })
      expect(await outsider.say('ops', 'why', id)).toMatchObject({ status: 404, error: { code: 'unknown-message' } })
    }

    await team.paul.click(copy.id, 'approve')
    await team.pia.card('ops', (listed) => listed.id === id && listed.message.state === 'ok')
    expect(await readersOf('ops', id)).toEqual(['admin', 'vera', 'ana', 'ops', 'cleo', 'pia', 'paul'])
  })

  test('puts a channel that a user named, and its time, only in the menus of its readers', async () => {
    await team.admin.answerTo('db1-is-full', 'vm list cluster:main')
    expect(await team.cleo.channels()).toContainEqual({ name: 'db1-is-full', at: expect.any(String) })
    expect(await team.lars.channels()).toEqual(
      expect.arrayContaining([{ name: 'general' }, { name: 'ops' }, { name: 'all' }]),
    )
    expect(await team.lars.menu()).toEqual(['all', 'general', 'ops'])
    expect(await team.axel.menu()).toEqual(['all', 'general'])
  })

  test('that answers a role of another cluster reaches its asker, whose line stays out of the channel', async () => {
    const { id, line } = await team.axel.answerTo('ops', 'node list cluster:annex')
    expect(await readersOf('ops', id)).toEqual(['admin', 'vera', 'ana', 'ops', 'axel'])
    expect(await readersOf('ops', line)).toEqual(['axel'])
  })
})

test.each([
  'node log pve1',
  'audit list',
  'audit export',
  'access list',
  'team list',
  'node network pve1',
  'ha policy',
  'oncall rotation',
])('the answer to %s needs more than viewer, so it and its line are only for the asker', async (text) => {
  const { id, line, message } = await team.admin.answerTo('ops', text)
  expect(message.error).toBeUndefined()
  expect([await readersOf('ops', id), await readersOf('ops', line)]).toEqual([['admin'], ['admin']])
})

test('an answer that a change is not needed is for the channel, like the change', async () => {
  const { id, message } = await team.admin.answerTo('all', 'vm migrate db1 pve1 cluster:main')
  expect(message.title).toContain('already')
  expect(await readersOf('all', id)).toEqual(['admin', 'vera', 'cleo'])
})

describe('a direct message', () => {
  test.each(['ana', 'ops'] as const)('to %s is read by nobody else', async (name) => {
    await team.admin.answerTo('ops', `page ${name} call the vendor`)
    const { id } = await team[name].card(`@${name}`, (listed) => listed.id.startsWith('page.'))
    expect(await readersOf(`@${name}`, id)).toEqual([name])
    // The account's name stands for its direct messages only if no channel has that name.
    expect(await readersOf(name, id)).toEqual(name === 'ana' ? ['ana'] : [])

    const menus = await Promise.all(names.map((other) => team[other].menu()))
    expect(names.filter((_, i) => menus[i]!.includes(`@${name}`))).toEqual([name])
    expect(await team.admin.click(id, 'ack')).toMatchObject({ status: 404 })
  })

  test.each(['@ana', 'ana'])('cannot be written by somebody else as %s', async (channel) => {
    expect(await team.admin.say(channel, 'hello')).toMatchObject({ status: 403, error: { code: 'not-your-messages' } })
  })

  test('takes commands with the role that its recipient has in the channels of the cluster', async () => {
    const { message } = await team.ana.answerTo('@ana', 'vm list')
    expect(JSON.stringify(message)).toContain('db1')
    expect((await team.ana.answerTo('@ana', 'vm list cluster:annex')).message.state).toBe('refused')
  })

  test('brings an alert to the person on call, who can acknowledge it there', async () => {
    await team.admin.answerTo('ops', 'oncall rotation ana')
    await setPower(installation.sim, 'pve3', 'off')
    const alert = await team.ana.card('@ana', ({ message }) => message.incidentState === 'open')
    expect(await readersOf('@ana', alert.id)).toEqual(['ana'])

    await team.ana.click(alert.id, 'ack')
    const card = await team.cleo.card('all', ({ message }) => message.incidentState === 'acknowledged')
    expect(await readersOf('all', card.id)).toEqual(['admin', 'vera', 'cleo'])
    const reply = await team.admin.card('all', ({ threadId }) => threadId === card.id)
    expect(await readersOf('all', reply.id)).toEqual(['admin', 'vera', 'cleo'])
  })
})

test.each(['whoami', 'help', 'vm stop db1 cluster:main', 'language en'])(
  'a person without a role is answered privately for %s, and creates no channel',
  async (text) => {
    const storedCount = await redis.zcard(`${prefix}:chan:general:order`)
    for (const channel of ['general', 'by-eva']) {
      const { id, line, message } = await team.eva.answerTo(channel, text)
      expect([await readersOf(channel, id), await readersOf(channel, line)]).toEqual([['eva'], ['eva']])
      expect(message.actions?.map(({ label }) => label) ?? []).not.toContainEqual(expect.stringMatching(/^Ask /))
    }
    expect(await redis.zcard(`${prefix}:chan:general:order`)).toBe(storedCount)
    expect(await redis.keys(`${prefix}:chan:by-eva:*`)).toEqual([])
    expect(await team.eva.menu()).toEqual(['@eva'])
  },
)

test('past the limit a new channel is refused, and no history is deleted', async () => {
  const before = await team.admin.ids('db1-is-full')
  const replies = await Promise.all(Array.from({ length: 205 }, (_, i) => team.vera.say(`new-${i}`, 'whoami')))
  const refused = replies.filter(({ status }) => status !== 202)
  // `db1-is-full` is the only earlier channel that a user created.
  expect(refused).toHaveLength(6)
  expect(refused[0]).toMatchObject({ status: 409, error: { says: expect.stringContaining('limit of 200 channels') } })
  expect(await team.admin.ids('db1-is-full')).toEqual(before)

  for (const channel of ['general', '@vera', 'db1-is-full'])
    expect(await team.vera.say(channel, 'whoami')).toMatchObject({ status: 202 })

  // A channel whose messages have expired frees its place.
  await until(async () => {
    await redis.del(`${prefix}:chan:new-0:order`)
    return (await team.vera.say('one-more', 'whoami')).status === 202
  }, 'a free place')
})
