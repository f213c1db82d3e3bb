import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { mkdir, readFile, rmdir } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { json } from 'node:stream/consumers'
import { expect, type TestContext, test } from 'vitest'
import { WebSignIn } from '../../../src/cluster/access/web-sign-in.ts'
import { parseRedisUrl } from '../../../src/config.ts'
import { connect } from '../../../src/engine/store/redis.ts'
import { probeWrite } from '../../../src/engine/store/write-probe.ts'
import { cutPower } from '../../../src/simulator/endpoints/nodes/node-power.ts'
import { startUps } from '../../../src/simulator/ups/nut-server.ts'
import { chatOf, read, workspace } from '../../chat/slack/installation.ts'
import { listenTo } from '../../fixtures/event-stream.ts'
import { realTakeover, TestInstallation, until } from '../../fixtures/test-installation.ts'
import { startDiscord, textOf } from '../../stand-ins/discord/index.ts'
import { PushoverStandIn } from '../../stand-ins/pushover/stand-in.ts'

const prefix = 'alarm'
const patienceMs = 150_000

/** Every chat and every way to wake luis, who is on call and has chosen Spanish in the chat. */
async function startSite({ onTestFinished }: TestContext, signIn: 'none' | 'link') {
  const installation = await TestInstallation.start({ speed: 10 })
  const { sim, folder } = installation
  const redis = connect(parseRedisUrl(installation.redis.url), 'queue', () => {})
  const slack = await workspace()
  const discord = await startDiscord({ users: [{ name: 'luis' }], channels: [{ name: 'ops' }] })
  const pushover = await PushoverStandIn.start()
  const ups = await startUps(sim.cluster, { pace: 'real' })

  const pagerActions: string[] = []
  const pager = createServer(async (request, response) => {
    const event = (await json(request)) as { event_action: string; dedup_key: string }
    if (event.dedup_key.startsWith('quorum-store-')) pagerActions.push(event.event_action)
    response.writeHead(202).end()
  })
  await once(pager.listen(0, '127.0.0.1'), 'listening')

  onTestFinished(async () => {
    redis.disconnect()
    await installation.close()
    await Promise.all([slack.close(), discord.close(), pushover.close(), ups.close(), pager.close()])
  })

  const config = {
    clusters: [
      {
        name: 'main',
        endpoints: sim.endpoints,
        tokens: { read: sim.readToken, act: sim.token },
        tls: { ca: join(folder, 'ca.pem') },
        ups: { address: `127.0.0.1:${ups.address.port}`, shutdown: { runtimeLeft: '30m', countdown: '5m' } },
      },
    ],
    chat: {
      slack: chatOf(slack).chat.slack,
      discord: { token: discord.token, guilds: [discord.guildId], apiUrl: discord.apiUrl },
      web: { listen: '127.0.0.1:0', signIn },
    },
    channels: [{ post: [`slack:${slack.channels.ops}`, `discord:${discord.channels.ops}`, 'web:ops'] }],
    people: [{ name: 'luis', ids: [`slack:${slack.users.luis}`, 'web:luis'], pushover: { user: pushover.addUser() } }],
    roles: [{ role: 'admin', who: ['luis'] }],
    oncall: {
      rotation: { everyone: ['luis'], handoff: 'mon 09:00' },
      pushover: { url: pushover.url, token: pushover.token },
      pager: { url: `http://127.0.0.1:${(pager.address() as AddressInfo).port}/v2/enqueue`, key: 'routing' },
    },
  }
  await redis.hset(`${prefix}:languages`, 'person:luis', 'es')

  const startBot = () => installation.botProcess(prefix, config, realTakeover)
  const [bot, worker] = await Promise.all([startBot(), installation.worker(prefix, config, [], realTakeover)])
  await until(
    async () => /quorum_\w+\{cluster="main"/.test(await (await fetch(`${bot.http}/metrics`)).text()),
    'a poll',
  )
  for (const role of ['bot', 'worker']) {
    const file = join(folder, `alarm-${prefix}-${role}.json`)
    await until(async () => (await readFile(file, 'utf8').catch(String)).includes('"es"'), 'the remembered language')
  }

  const directChannel = await slack.dm('luis')
  const count = (texts: string[], part: string): number => texts.filter((text) => text.includes(part)).length
  const inChannels = (part: string): number[] => [
    count(slack.messages('ops').map(read), part),
    count(discord.messages('ops').map(textOf), part),
  ]
  const withLuis = (part: string): number[] => [
    count(slack.messages(directChannel).map(read), part),
    count(
      pushover.messages.map(({ title }) => title),
      part,
    ),
  ]
  return { installation, redis, slack, pushover, ups, pagerActions, bot, worker, startBot, inChannels, withLuis }
}

function killNode({ sim: { cluster } }: TestInstallation, name: string): void {
  cutPower(cluster, cluster.nodes.find((node) => node.name === name)!)
}

const hear = (countIn: (part: string) => number[], part: string): Promise<unknown> =>
  until(() => !countIn(part).includes(0), part, patienceMs)

test.concurrent('a full disk is announced once by two bots, with the lines for a power cut, and nothing is lost', async (context) => {
  const site = await startSite(context, 'none')
  const { installation, redis, slack, pushover, bot, inChannels, withLuis } = site
  await site.startBot()

  // A snapshot that cannot be saved gives the MISCONF of a full disk.
  const obstacle = join(installation.folder, 'redis', 'dump.rdb')
  await mkdir(obstacle)
  await redis.config('SET', 'save', '3600 1')
  await redis.bgsave()
  await until(async () => (await probeWrite(redis, prefix)) === 'disk', 'MISCONF')
  pushover.mishaps.push({ status: 500 })
  killNode(installation, 'pve3')

  await hear(inChannels, 'Redis cannot write to its disk')
  await bot.card(({ title }) => title.startsWith('Quorum cannot store'), 'the alarm', 'ops')

  await slack.mention({ user: 'luis', channel: 'ops', text: 'status' })
  await until(() => slack.ephemerals('luis').some(({ text }) => text.includes('nothing was done')), 'the answer')
  await expect(bot.say('luis', 'status', 'ops')).rejects.toThrow(/^503 .*cannot store anything/)

  site.ups.change({ mains: 'off', runtimeSeconds: 1500 })
  await hear(inChannels, 'shut down by hand')
  await hear(withLuis, 'apágalo a mano')
  await hear(withLuis, 'no puede guardar nada: Redis')
  expect(inChannels('| xargs -I% ha-manager set % --state stopped')).toEqual([1, 1])

  await rmdir(obstacle)
  await redis.bgsave()
  await hear(inChannels, 'Quorum can store again')
  await hear(withLuis, 'puede guardar de nuevo')
  await hear(inChannels, 'Node pve3 offline')
  await bot.card(({ actions = [] }) => actions.some(({ label }) => /^Abort/.test(label)), 'the countdown', 'ops')
  await until(() => site.pagerActions.length === 4, 'the pager')
  await until(() => pushover.messages.find(({ title }) => title.includes('a mano'))?.isCancelled, 'a silent phone')

  for (const part of ['cannot write to its disk', 'shut down by hand', 'can store again', 'Node pve3 offline']) {
    expect(inChannels(part), part).toEqual([1, 1])
  }
  expect(withLuis('no puede guardar nada: Redis')).toEqual([1, 1])
  expect(inChannels('is not watching')).toEqual([0, 0])
  expect(site.pagerActions).toEqual(['trigger', 'trigger', 'resolve', 'resolve'])
  expect((await bot.messages('ops')).filter(({ message }) => message.title.includes('cannot store'))).toHaveLength(1)
  expect(site.worker.log.length).toBeLessThan(100)
})

test.concurrent('a stopped Redis is announced once, also by a bot that starts meanwhile, and nothing is lost', async (context) => {
  const site = await startSite(context, 'link')
  const { installation, redis, bot, inChannels, withLuis } = site
  const signIn = new WebSignIn({
    redis,
    prefix,
    recordCrypto: installation.recordCrypto,
    now: Date.now,
    random: randomBytes,
  })
  const { cookie } = await signIn.open('web:luis')
  const page = await listenTo(`${bot.url}/api/stream?channel=ops`, { cookie: `quorum=${cookie}` })

  await installation.redis.kill9()
  killNode(installation, 'pve3')
  await hear(inChannels, 'Redis is stopped')
  await hear(withLuis, 'Redis está detenido')
  await page.hears('Redis is stopped')
  page.close()

  await bot.kill9()
  const starting = site.startBot()
  site.ups.change({ mains: 'off', runtimeSeconds: 1500 })
  await hear(inChannels, 'shut down by hand')
  await hear(withLuis, 'apágalo a mano')

  await installation.redis.restart()
  await starting
  await hear(inChannels, 'Quorum can store again')
  await hear(inChannels, 'Node pve3 offline')

  for (const part of ['Redis is stopped', 'can store again', 'Node pve3 offline']) {
    expect(inChannels(part), part).toEqual([1, 1])
  }
})

test.concurrent('a bot that starts while Redis is out of memory says so', async ({ onTestFinished }) => {
  const installation = await TestInstallation.start()
  const redis = connect(parseRedisUrl(installation.redis.url), 'queue', () => {})
  onTestFinished(() => {
    redis.disconnect()
    return installation.close()
  })
  await (await installation.bot(prefix)).close()

  await redis.config('SET', 'maxmemory', '1')
  const bot = await installation.botProcess(prefix)
  await bot.card(({ title }) => title.endsWith('Redis is out of memory'), 'the alarm', 'general', patienceMs)
  expect((await fetch(`${bot.http}/readyz`)).status).toBe(503)

  await redis.config('SET', 'maxmemory', '0')
  await bot.card(({ title }) => title === 'Quorum can store again', 'the recovery')
  await bot.say('admin', 'node list')
  await bot.card(({ table }) => table !== undefined, 'the answer')
})
