/**
 * `team remove` through a real bot, worker and Redis, with sign-in. Rosa begins one thing of every kind, is removed and
 * is added again.
 *
 * The tests are the steps of one story and must run in order.
 */
import { randomBytes } from 'node:crypto'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { strings } from '../../src/app/runtime.ts'
import { WebSignIn } from '../../src/cluster/access/web-sign-in.ts'
import type { Message } from '../../src/core/message.ts'
import { SecretBox } from '../../src/engine/jobs/secret-box.ts'
import { CardStore } from '../../src/engine/messaging/card-store.ts'
import { toPageCardKey } from '../../src/features/incidents/oncall/pages/pages.ts'
import { readStoredState } from '../../src/features/watch/event-log.ts'
import type { WatchState } from '../../src/features/watch/state.ts'
import { cutPower } from '../../src/simulator/endpoints/nodes/node-power.ts'
import { nodeByName } from '../../src/simulator/model/model.ts'
import { visibleText } from '../card-text.ts'
import { ask, form } from '../fixtures/http.ts'
import { type LocalBot, TestInstallation, until } from '../fixtures/test-installation.ts'
import { isAnswer, type Listed } from '../fixtures/web-chat.ts'
import { Caller } from '../simulator/calls.ts'

let installation: TestInstallation
let bot: LocalBot
let signIn: WebSignIn
let cards: CardStore

/** A browser that is signed in, and has the channel `ops` open. */
class Browser {
  readonly headers: Record<string, string>

  private constructor(cookie: string) {
    this.headers = { cookie }
  }

  static async signIn(name: string): Promise<Browser> {
    const reply = await ask(`${bot.url}/sign-in`, form({ link: await signIn.issue(`web:${name}`) }))
    expect(reply.status).toBe(303)
    return new Browser(String(reply.headers['set-cookie']).split(';')[0]!)
  }

  async readStatus(): Promise<number> {
    return (await ask(`${bot.url}/api/me`, { headers: this.headers })).status
  }

  async #list(): Promise<Listed[]> {
    const reply = await ask(`${bot.url}/api/messages?channel=ops`, { headers: this.headers })
    return JSON.parse(reply.body).messages
  }

  /** Waits for a card of the bot whose visible text matches. */
  async sees(pattern: RegExp, isWanted = (_id: string) => true): Promise<Listed> {
    const fits = ({ id, author, message }: Listed) =>
      author === 'quorum' && isWanted(id) && pattern.test(visibleText(message))
    return until(async () => (await this.#list()).findLast(fits), `a card with ${pattern}`).catch(async (error) => {
      const texts = (await this.#list()).map(({ message }) => visibleText(message))
      throw new Error(`${error.message}; the channel says:\n${texts.slice(-4).join('\n---\n')}`)
    })
  }

  seesOn(card: Listed, pattern: RegExp): Promise<Listed> {
    return this.sees(pattern, (id) => id === card.id)
  }

  /** Types a line, and waits for a new answer that matches. */
  async type(text: string, pattern: RegExp): Promise<Listed> {
    const earlierIds = (await this.#list()).map(({ id }) => id)
    expect((await bot.post('/api/messages', { channel: 'ops', text }, this.headers)).status).toBe(202)
    return this.sees(pattern, (id) => isAnswer({ id }) && !earlierIds.includes(id))
  }

  async click({ id }: Listed, actionId: string): Promise<void> {
    expect((await bot.post('/api/actions', { messageId: id, actionId }, this.headers)).status).toBe(202)
  }
}

let admin: Browser
let luis: Browser
let rosa: Browser
/** The cards of what Rosa has begun or agreed to. */
const begun = {} as Record<
  'question' | 'request' | 'approval' | 'help' | 'scheduled' | 'queued' | 'waiting' | 'handover' | 'page' | 'incident',
  Listed
>
let othersJob: Listed
let unusedLink: string
let secretUrl: string
let hasStreamEnded = false

const readField = ({ fields }: Message, name: string) => fields?.find((field) => field.name === name)?.value
const readDirectMessage = async (page: Listed, account: string) =>
  (await cards.get(toPageCardKey(page.id, account)))?.message

beforeAll(async () => {
  installation = await TestInstallation.start({ speed: 0, grant: 'administrator' })
  const { sim, folder } = installation
  const caller = new Caller(sim)
  for (const vmid of [100, 101, 102, 103]) await caller.begin('POST', '/nodes/pve1/qemu', { vmid, name: `vm${vmid}` })
  await sim.cluster.clock.advance(30)

  const tokens = { read: sim.readToken, act: sim.token }
  const settings = {
    clusters: [{ name: 'main', endpoints: sim.endpoints, tokens, tls: { ca: `${folder}/ca.pem` }, poll: '250ms' }],
    channels: [{ cluster: 'main', post: ['web:ops'] }],
    chat: { web: { listen: '127.0.0.1:0', signIn: 'link' } },
    http: { listen: '127.0.0.1:0', publicUrl: 'https://bot.example.org' },
    people: ['admin', 'luis'].map((name) => ({ name, ids: [`web:${name}`] })),
    roles: [
      { role: 'admin', who: ['admin'] },
      { role: 'operator', who: ['luis'] },
    ],
    approvals: { access: 0, destroys: 2 },
  }
  const labTime = () => Math.round(sim.cluster.clock.now() * 1000)
  bot = await installation.bot('removal', settings, { labTime })
  const worker = await installation.localWorker('removal', settings, { labTime })

  const store = installation.openKeyspace('removal')
  signIn = new WebSignIn({ ...store, random: randomBytes })
  cards = new CardStore(store.redis, store.prefix, store.recordCrypto)
  const hasWatched = async () =>
    (await readStoredState<WatchState>({ ...store, cluster: 'main' })).state?.faults !== undefined
  await until(hasWatched, 'the watcher to see the healthy cluster')

  admin = await Browser.signIn('admin')
  luis = await Browser.signIn('luis')
  await addRosa()
  rosa = await Browser.signIn('rosa')

  // The schedule and the incident need a worker. Without one afterwards, jobs stay in the queue.
  const schedule = await rosa.type('backup test schedule all every sunday 03:00', /confirm/i)
  await rosa.click(schedule, 'confirm')
  await until(async () => (await cards.get(schedule.id))?.message.state === 'ok', 'the schedule')
  cutPower(sim.cluster, nodeByName(sim.cluster, 'pve3')!)
  await sim.cluster.clock.advance(10)
  await admin.sees(/^Node pve3 offline/)
  await worker.close()
})
afterAll(() => installation.close())

async function addRosa(): Promise<void> {
  const question = await admin.type('team add web:rosa operator', /rosa/)
  if (question.message.state === 'waiting') await admin.click(question, 'confirm')
  await admin.seesOn(question, /^rosa .*operator/)
}

async function requestDeletion(requester: Browser, guest: string): Promise<Listed> {
  const card = await requester.type(`vm delete ${guest}`, /confirm/i)
  await requester.click(card, 'confirm')
  return requester.seesOn(card, /still needed/)
}

test('a member begins one thing of every kind', async () => {
  begun.question = await rosa.type('vm delete vm100', /confirm/i)
  begun.request = await requestDeletion(rosa, 'vm101')
  begun.approval = await requestDeletion(luis, 'vm102')
  await rosa.click(begun.approval, 'approve')
  await luis.seesOn(begun.approval, /still needed: 1/)

  const refusal = await rosa.type('team list', /Ask an admin/)
  await rosa.click(refusal, refusal.message.actions![0]!.id)
  begun.help = await admin.sees(/^rosa asks admin to run/)

  begun.scheduled = await rosa.type('vm start vm103 at:+2h', /Scheduled/)
  begun.queued = await rosa.type('vm create fromrosa node:pve1', /fromrosa/)
  begun.waiting = await rosa.type('vm start fromrosa', /^Waiting/)
  othersJob = await luis.type('vm create fromluis node:pve2', /fromluis/)

  const briefRequest = { channel: '@rosa', text: 'brief 08:00' }
  expect((await bot.post('/api/messages', briefRequest, rosa.headers)).status).toBe(202)
  const readOwnChannel = () => ask(`${bot.url}/api/messages?channel=@rosa`, { headers: rosa.headers })
  await until(async () => (await readOwnChannel()).body.includes('"author":"quorum"'), 'the answer about the brief')

  await luis.type('incident ack', /cknowledged/)
  begun.handover = await luis.type('page rosa handover:true', /^Handover to rosa: not accepted/)
  begun.incident = await rosa.sees(/\[Accept handover\]/)
  await admin.seesOn(begun.incident, /^(?!.*Accept handover)/s)
  begun.page = await rosa.type('page admin wake up', /^Paging admin/)
  await admin.type('oncall rotation luis rosa', /rotation/i)
  await admin.type('oncall swap luis rosa', /swapped/)

  unusedLink = await signIn.issue('web:rosa')
  const outbox = { put: async () => true }
  const store = installation.openKeyspace('removal')
  const secrets = new SecretBox({ ...store, outbox, strings, publicUrl: bot.http, random: randomBytes })
  const about = { purpose: 'root-password', label: 'a password', language: 'en', target: 'web:ops' } as const
  secretUrl = (await secrets.request({ ...about, person: 'web:rosa' })).url!
  expect((await ask(secretUrl)).status).toBe(200)

  // Nothing is posted in `general`, so only the removal can end this stream before its first heartbeat.
  const stream = await fetch(`${bot.url}/api/stream?channel=general`, { headers: rosa.headers })
  expect(stream.status).toBe(200)
  void Promise.allSettled([stream.text()]).then(() => {
    hasStreamEnded = true
  })
})

test('the card of the removal says what has ended', async () => {
  const { message } = await admin.type('team remove rosa', /^rosa was removed/)
  expect(readField(message, 'Ended')?.split('\n')).toEqual([
    'All web chat sessions and unused links',
    'Open requests: 4',
    'Approvals of open requests: 1',
    'Queued or scheduled jobs that they asked for or approved: 2',
    'Recurring drills, restore tests and briefs: 2',
    'Handovers: 1',
    // During an incident, "Ask an admin" sends a page too.
    'Unanswered pages: 2',
    'On-call swaps: 1',
  ])
})

test('the session and the open stream end at once, and those of others go on', async () => {
  expect(await rosa.readStatus()).toBe(401)
  expect(await luis.readStatus()).toBe(200)
  await until(() => hasStreamEnded, 'the stream to end before its heartbeat', 10_000)
})

test('no card looks open any more', async () => {
  for (const card of [begun.question, begun.request, begun.scheduled, begun.queued, begun.waiting]) {
    expect((await admin.seesOn(card, /^Cancelled/)).message.actions ?? []).toEqual([])
  }
  await admin.seesOn(begun.approval, /still needed: 2/)
  await admin.seesOn(begun.help, /^Request ended: rosa was removed/)
  await luis.seesOn(begun.handover, /^Handover to rosa ended/)
  const readIncidentCard = async () => (await cards.get(begun.incident.id))!.message
  await until(async () => !visibleText(await readIncidentCard()).includes('Accept handover'), 'the offer to end')
  expect((await readIncidentCard()).incidentState).toBe('acknowledged')
  expect(await readDirectMessage(begun.handover, 'web:rosa')).toMatchObject({ state: 'warning' })
  expect(await readDirectMessage(begun.page, 'web:admin')).toEqual({
    title: 'Page from rosa to admin ended: one of them was removed from the team',
    state: 'warning',
    fields: [],
  })
  expect((await cards.get(othersJob.id))?.message.state).toBe('queued')
})

test('adding the account again revives no session and no link', async () => {
  await addRosa()
  expect(await rosa.readStatus()).toBe(401)
  expect((await ask(`${bot.url}/sign-in`, form({ link: unusedLink }))).status).toBe(404)
  expect((await ask(secretUrl)).status).toBe(404)
})

test('with a new link, the member starts afresh', async () => {
  rosa = await Browser.signIn('rosa')
  await rosa.type('backup test list', /None are scheduled/)

  const refusal = await rosa.type('team list', /Ask an admin/)
  await rosa.click(refusal, refusal.message.actions![0]!.id)
  expect((await admin.sees(/^rosa asks admin to run/)).id).not.toBe(begun.help.id)

  await rosa.click(begun.approval, 'approve')
  await luis.seesOn(begun.approval, /still needed: 1/)
  await admin.click(begun.approval, 'approve')
  await luis.seesOn(begun.approval, /Approved by rosa, admin/)
})
