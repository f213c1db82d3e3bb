import { afterAll, beforeAll, expect, test } from 'vitest'
import { parseRedisUrl } from '../../../src/config.ts'
import type { Message } from '../../../src/core/message.ts'
import { connect, type Redis } from '../../../src/engine/store/redis.ts'
import { cutPower } from '../../../src/simulator/endpoints/nodes/node-power.ts'
import { visibleText } from '../../card-text.ts'
import { NtfyServer } from '../../fixtures/ntfy-server.ts'
import { TestInstallation, until, type WorkerProcess } from '../../fixtures/test-installation.ts'
import type { Listed } from '../../fixtures/web-chat.ts'
import { PushoverStandIn } from '../../stand-ins/pushover/stand-in.ts'

const topics = { ana: 'topic-of-ana', carlos: 'topic-of-carlos', rosa: 'topic-of-rosa' }
const wrongToken = `tk_${'w'.repeat(29)}`

let installation: TestInstallation
let redis: Redis
let ntfy: NtfyServer
let pushover: PushoverStandIn
let bot: Awaited<ReturnType<TestInstallation['bot']>>
let settings: object
let userKeys: { ana: string; carlos: string }
let incidentCard: Listed
const workers: WorkerProcess[] = []

/** Quiet hours that have begun an hour ago. */
function writeQuietHours(): string {
  const timeOfDay = (hours: number) => new Date(Date.now() + hours * 3600_000).toISOString().slice(11, 16)
  return `${timeOfDay(-1)}-${timeOfDay(2)}`
}

beforeAll(async () => {
  installation = await TestInstallation.start({ seed: 5, speed: 0 })
  redis = connect(parseRedisUrl(installation.redis.url)!, 'queue', () => {})
  ntfy = await NtfyServer.start()
  pushover = await PushoverStandIn.start()
  userKeys = { ana: pushover.addUser(), carlos: pushover.addUser() }

  const contactsOf = (name: 'ana' | 'carlos') => ({
    ntfy: { url: `${ntfy.url}/${topics[name]}`, token: ntfy.token },
    pushover: { user: userKeys[name] },
  })
  const { sim, folder } = installation
  const tokens = { read: sim.readToken, act: sim.token }
  settings = {
    clusters: [{ name: 'main', endpoints: sim.endpoints, tokens, tls: { ca: `${folder}/ca.pem` }, poll: '250ms' }],
    channels: [{ cluster: 'main', post: ['web:ops'] }],
    people: [
      { name: 'ana', ids: ['web:ana'], language: 'es', ...contactsOf('ana') },
      { name: 'carlos', ...contactsOf('carlos') },
      { name: 'luis', ids: ['web:luis'] },
      { name: 'rosa', ntfy: { url: `${ntfy.url}/${topics.rosa}`, token: wrongToken } },
      { name: 'pablo', ids: ['slack:U9'] },
    ],
    roles: [{ role: 'admin', who: ['ana', 'luis'] }],
    oncall: {
      quiet: writeQuietHours(),
      rotation: { everyone: ['ana', 'carlos'] },
      policy: { critical: [{ after: '0s', notify: ['channel', 'person', 'next'] }] },
      pushover: { url: pushover.url, token: pushover.token },
    },
  }
  workers.push(await installation.worker('push', settings))
})

afterAll(async () => {
  redis.disconnect()
  await installation.close()
  await ntfy?.close()
  await pushover?.close()
})

const waitForCard = (says: RegExp, channel = 'ops') =>
  bot.card((message) => says.test(visibleText(message)) || says.source === message.error?.code, String(says), channel)

const findEmergency = (person: 'ana' | 'carlos', title: RegExp) =>
  until(
    () => pushover.messages.find((message) => message.user === userKeys[person] && title.test(message.title)),
    `${title} for ${person}`,
  )

const readField = ({ fields = [] }: Message, name: string) => fields.find((field) => field.name === name)?.value

test('a node fails while the chat is down: both contacts ring, and a receipt acknowledges although the worker is killed', async () => {
  const { cluster } = installation.sim
  await until(async () => (await redis.keys('push:*:beat')).length > 0, 'the first poll')

  cutPower(cluster, cluster.nodes[2]!)
  await until(async () => {
    await cluster.clock.advance(3)
    return pushover.messages.length === 2
  }, 'two emergencies')
  await until(async () => (await ntfy.read(topics.ana)).length > 0, "ana's notification")

  bot = await installation.bot('push', settings)
  incidentCard = await bot.card(({ incidentState }) => incidentState !== undefined, 'the card', 'ops')
  const listResults = async () =>
    (await bot.messages('ops'))
      .filter(({ threadId, message }) => threadId === incidentCard.id && /^(?:Notified|Sent to) /.test(message.title))
      .map(({ message }) => message.title)
  await until(async () => (await listResults()).length === 5, 'five results')
  expect((await listResults()).sort()).toEqual([
    'Notified ana in the web chat',
    'Sent to ana (Pushover): accepted by the server',
    'Sent to ana (ntfy): accepted by the server',
    'Sent to carlos (Pushover): accepted by the server',
    'Sent to carlos (ntfy): accepted by the server',
  ])
  expect(await ntfy.read(topics.ana)).toMatchObject([{ title: 'main: Nodo pve3 fuera de línea', priority: 5 }])
  expect(await ntfy.read(topics.carlos)).toMatchObject([{ title: 'main: Node pve3 offline', priority: 5 }])

  await workers[0]!.kill9()
  const ofAna = await findEmergency('ana', /fuera de línea/)
  ofAna.isAcknowledged = true
  await installation.expireLocks('push')
  workers.push(await installation.worker('push', settings))

  await waitForCard(/acknowledged by ana/)
  const ofCarlos = await findEmergency('carlos', /offline/)
  await until(() => ofCarlos.isCancelled, "carlos's phone to stop ringing")
  expect(pushover.messages).toHaveLength(2)

  await bot.say('luis', 'audit list', 'audit')
  await waitForCard(/incident ack i-.*ana/, 'audit')
})

test("a page in the incident's thread says who asks, why and about what, and the button stops the ringing", async () => {
  const line = { user: 'luis', channel: 'ops', thread: incidentCard.id, text: 'page ana the switch is dead' }
  await bot.post('/api/messages', line)

  const emergency = await findEmergency('ana', /^luis te necesita$/)
  expect(emergency.message).toBe('the switch is dead\nIncidente: Nodo pve3 fuera de línea')
  const sent = await waitForCard(/Paging ana.*Notified ana.*ntfy\): accepted.*Pushover\): accepted/s)
  expect(sent).toMatchObject({ threadId: incidentCard.id, message: { request: { by: 'luis' } } })

  const direct = await waitForCard(/luis te necesita/, 'ana')
  await bot.click('luis', direct.id, 'ack')
  await waitForCard(/Only ana can acknowledge/, 'ana')

  await bot.click('ana', direct.id, 'ack')
  await waitForCard(/ana acknowledged the page.*in the direct message/s)
  await waitForCard(/Reconociste el aviso de luis/, 'ana')
  await until(() => emergency.isCancelled, "ana's phone to stop ringing")
})

test('avisar wakes somebody who has only push contacts, whose receipt answers', async () => {
  await bot.say('ana', 'avisar a Carlos se cayó el clúster', 'guardia')
  const emergency = await findEmergency('carlos', /^ana is paging you$/)
  emergency.isAcknowledged = true

  const { message } = await waitForCard(/carlos reconoció el aviso.*en Pushover/s, 'guardia')
  expect(readField(message, 'Motivo')).toBe('«se cayó el clúster»')
  expect((await ntfy.read(topics.carlos)).at(-1)).toMatchObject({ message: 'se cayó el clúster', priority: 5 })
})

test('a page that reaches nobody says why, and what to do', async () => {
  await bot.say('luis', 'page rosa', 'ops')
  await waitForCard(/rosa could not be paged.*Call rosa by phone.*refuses the token in quorum.yaml \(HTTP 401\)/s)

  await bot.say('luis', 'page pablo', 'ops')
  await waitForCard(/pablo has no account in a connected chat/)
})

test('the same page is not repeated, and a fourth one within 15 minutes is refused', async () => {
  const answers = [
    ['one', /“one”|«one»/],
    ['one', /just-paged/],
    ['two', /“two”|«two»/],
    ['three', /“three”|«three»/],
    ['four', /paged-too-often/],
  ] as const
  for (const [text, answer] of answers) {
    await bot.say('ana', `page luis ${text}`, 'limit')
    await waitForCard(answer, 'limit')
  }

  await waitForCard(/three/, 'luis')
  expect(await bot.messages('luis')).toHaveLength(3)
})

test('somebody who has only a push contact can be put into the rotation in the chat', async () => {
  await bot.say('luis', 'oncall rotation rosa luis', 'rotation')
  const { message } = await waitForCard(/rosa/, 'rotation')
  expect(message.error).toBeUndefined()
})

test('no secret and no receipt is in a log, a card or Redis, and no rule of Pushover was broken', async () => {
  const readers: Record<string, (key: string) => Promise<unknown>> = {
    string: (key) => redis.get(key),
    hash: (key) => redis.hgetall(key),
    list: (key) => redis.lrange(key, 0, -1),
    set: (key) => redis.smembers(key),
    zset: (key) => redis.zrange(key, '0', '-1'),
    stream: (key) => redis.xrange(key, '-', '+'),
  }
  const stored: unknown[] = []
  for (const key of await redis.keys('*')) stored.push(key, await readers[await redis.type(key)]?.(key))

  const everything = JSON.stringify([stored, workers.map(({ log }) => log)])
  expect(everything).toContain('a push notification was not accepted')
  expect(everything).toContain('the switch is dead')

  const receipts = pushover.messages.map(({ receipt }) => receipt!)
  const secrets = [ntfy.token, wrongToken, pushover.token, Object.values(topics), Object.values(userKeys), receipts]
  expect(secrets.flat().filter((secret) => everything.includes(secret))).toEqual([])
  expect(pushover.breaches).toEqual([])
})

test('a page that is deleted from Redis is reported', async () => {
  const [key] = await redis.keys('push:oncall:page:facts:*')
  await redis.del(key!)
  await waitForCard(/Pages to colleagues, which may not have arrived/)
})
