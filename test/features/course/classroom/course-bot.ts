/**
 * Starts a bot for testing the built-in Proxmox course, in which each student practises on their own simulated cluster.
 * `student(name)` returns a web chat client for one student.
 */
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

/** Returns configuration in which a simulated cluster stands in for the installation's real one. */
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

/** The note that a card gets, without changing its state, while a button click waits for Proxmox. */
const waitingNotes: string[] = [en, es].map(({ common }) => common.waitingForProxmox)

const isSettled = ({ message: { state, fields = [] } }: ListedMessage) =>
  state !== 'queued' && state !== 'running' && !fields.some(({ value }) => waitingNotes.includes(value))

/**
 * Parses a response. Throws with the reason if the request was rejected, rather than wait for a reply that won't come.
 */
async function readAnswer(reply: Response) {
  if (!reply.ok) throw new Error(`${reply.url} was refused with ${reply.status}: ${await reply.text()}`)
  return reply.json()
}

/** Starts the bot in this process, with a web chat that needs no sign-in. `web:admin` is the teacher. */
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
    const card = (predicate: (card: ListedMessage) => unknown) =>
      until(async () => (await cards()).find(predicate), `a card for ${user}: ${predicate}`).catch(async (cause) => {
        const newest = (await cards()).slice(-3).map(({ message }) => `${message.state}: ${message.title}`)
        throw new Error(`${cause.message}; the newest cards are:\n${newest.join('\n')}`, { cause })
      })
    /** Sends a message and returns the ID that the bot's reply will have. */
    const type = async (text: string) => `c-${recordCrypto.name((await send('messages', { text })).id)}`
    return {
      get,
      post,
      cards,
      card,
      type,
      /** Sends a message and returns the reply once it is no longer queued or running. */
      async say(text: string) {
        const id = await type(text)
        return card((candidate) => candidate.id === id && isSettled(candidate))
      },
      /** Presses a button, and returns the updated card or the new card that responds to it. */
      async click({ id, message }: ListedMessage, actionId: string, values?: Record<string, string>) {
        const before = new Map((await cards()).map((listed) => [listed.id, listed.revision]))
        const plan = message.actions?.find((action) => action.id === actionId)?.plan
        await send('actions', { messageId: id, actionId, plan, values })
        const isChanged = (listed: ListedMessage) =>
          listed.id === id && listed.revision > before.get(id)! && !actionId.startsWith('run.')
        return card(
          (candidate) =>
            isSettled(candidate) && (isChanged(candidate) || (!before.has(candidate.id) && isAnswer(candidate))),
        )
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
    /** Opens the exam as the teacher, so that each student's first attempt counts. */
    openExam: () => bot.registry!.exam.open({ teacher: 'web:admin', once: 'open-exam' }),
    /** Removes a student's cluster. Until then it keeps running and takes CPU time from later tests. */
    remove: (user: string) => bot.registry!.remove(`web:${user}`),
    async restart(changed: Partial<Config> = {}, whileStopped = async () => {}) {
      await bot.close()
      await whileStopped()
      bot = await startLocalBot(env, { ...parts, config: { ...config, ...changed } })
    },
    async close() {
      await bot.close()
      await testRedis.close()
    },
  }
}

export type CourseBot = Awaited<ReturnType<typeof startCourseBot>>
