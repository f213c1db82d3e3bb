import { randomBytes } from 'node:crypto'
import { localMembership } from '../../../../src/app/membership.ts'
import { type Config, loadConfig } from '../../../../src/config.ts'
import type { ListedMessage } from '../../../../src/core/message.ts'
import { Secret } from '../../../../src/core/secret.ts'
import { RecordCrypto } from '../../../../src/engine/store/record-crypto.ts'
import type { RunningSim } from '../../../../src/simulator/sim.ts'
import { en } from '../../../../src/text/en.ts'
import { es } from '../../../../src/text/es.ts'
import { startLocalBot } from '../../../fixtures/bot-and-worker.ts'
import { ChannelView } from '../../../fixtures/channel-view.ts'
import { TestRedis } from '../../../fixtures/test-redis.ts'
import { isAnswer } from '../../../fixtures/web-chat.ts'
import { until } from '../../../until.ts'

export const anyPort = { host: '127.0.0.1', port: 0 }

/** A simulated cluster that plays the real one of an installation. */
export function asRealCluster({ endpoints, fingerprints, token: { id, secret } }: RunningSim): Config['clusters'] {
  const token = { id, secret: new Secret(secret) }
  return [
    {
      name: 'main',
      endpoints,
      tokens: { read: token, act: token },
      tls: { fingerprints },
      root: undefined,
      pollMs: 2000,
    },
  ]
}

/** During a slow click, a question keeps its state and gets this note. */
const waitingNotes: string[] = [en, es].map(({ common }) => common.waitingForProxmox)

const isSettled = ({ message: { state, fields = [] } }: ListedMessage) =>
  state !== 'queued' && state !== 'running' && !fields.some(({ value }) => waitingNotes.includes(value))

/** A refused request fails at once with its reason, since no card would follow. */
async function readAnswer(reply: Response) {
  if (!reply.ok) throw new Error(`${reply.url} was refused with ${reply.status}: ${await reply.text()}`)
  return reply.json()
}

/** A bot with the course and a web chat without sign-in, in this process. `web:admin` teaches. */
export async function startCourseBot(settings: Partial<Config> = {}) {
  const testRedis = await TestRedis.start()
  const key = randomBytes(32)
  const recordCrypto = new RecordCrypto(key)
  const env = { REDIS_URL: testRedis.redis.url, QUORUM_DATA: testRedis.folder, LOG_LEVEL: 'error' }
  const config: Config = {
    ...loadConfig({ role: 'lab', env: {} }),
    chat: { web: { listen: anyPort, signIn: 'none' } },
    http: { listen: anyPort, monitoring: { listen: anyPort } },
    roles: [{ role: 'admin', who: ['web:admin'] }],
    ...settings,
  }
  const parts = { config, key, membership: localMembership(false), tempo: 20 }
  let bot = await startLocalBot(env, parts)
  const views = new Map<string, ChannelView<ListedMessage>>()

  function student(user: string, language = 'en', channel = `learn.${user}`) {
    const headers = { 'content-type': 'application/json', 'accept-language': language }
    const url = (path: string) => `${bot.web}/api/${path}?${new URLSearchParams({ user, channel })}`
    const get = async (path: string) => (await fetch(url(path), { headers })).json()
    const post = (path: string, body: object) =>
      fetch(url(path), { method: 'POST', headers, body: JSON.stringify({ user, channel, ...body }) })
    const send = async (path: string, body: object) => readAnswer(await post(path, body))
    async function cards() {
      const viewKey = `${user} ${language} ${channel}`
      const view = views.get(viewKey) ?? new ChannelView(() => url('messages'), headers)
      views.set(viewKey, view)
      await view.update()
      return view.messages.filter(({ author }) => author === 'quorum')
    }
    const card = (fits: (card: ListedMessage) => unknown) =>
      until(async () => (await cards()).find(fits), `a card for ${user}: ${fits}`).catch(async (cause) => {
        const newest = (await cards()).slice(-3).map(({ message }) => `${message.state}: ${message.title}`)
        throw new Error(`${cause.message}; the newest cards are:\n${newest.join('\n')}`, { cause })
      })
    /** Returns the id of the card that will answer. */
    const type = async (text: string) => `c-${recordCrypto.name((await send('messages', { text })).id)}`
    return {
      get,
      post,
      cards,
      card,
      type,
      /** Returns the answer once it is neither queued nor running. */
      async say(text: string) {
        const id = await type(text)
        return card((one) => one.id === id && isSettled(one))
      },
      /** Returns the changed card, or the new card that answers. */
      async click({ id, message }: ListedMessage, actionId: string, values?: Record<string, string>) {
        const before = new Map((await cards()).map((one) => [one.id, one.revision]))
        const plan = message.actions?.find((action) => action.id === actionId)?.plan
        await send('actions', { messageId: id, actionId, plan, values })
        const isChanged = (one: ListedMessage) =>
          one.id === id && one.revision > before.get(id)! && !actionId.startsWith('run.')
        return card((one) => isSettled(one) && (isChanged(one) || (!before.has(one.id) && isAnswer(one))))
      },
      sim: () => bot.registry!.seatOf(`web:${user}`)!.use((lab) => lab.sim),
    }
  }

  return {
    testRedis,
    parts,
    student,
    bot: () => bot,
    startSecondBot: () => startLocalBot(env, parts),
    /** A student's cluster runs until it is removed, and takes processor time from the later tests. */
    remove: (user: string) => bot.registry!.remove(`web:${user}`),
    async restart(changed: Partial<Config> = {}, meanwhile = async () => {}) {
      await bot.close()
      await meanwhile()
      bot = await startLocalBot(env, { ...parts, config: { ...config, ...changed } })
    },
    async close() {
      await bot.close()
      await testRedis.close()
    },
  }
}

export type CourseBot = Awaited<ReturnType<typeof startCourseBot>>
