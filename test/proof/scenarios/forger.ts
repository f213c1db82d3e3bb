/**
 * A proof scenario in which someone with write access to Redis, but without Quorum's key, tampers with its records.
 * That may deny service, but it must not run an unapproved command, show forged text or sign anyone in.
 *
 * Each case applies one kind of forgery, in three phases:
 * 1. `createState` uses Quorum normally, to fill Redis with records of many kinds.
 * 2. `forgeAll` forges the keys of one kind at a time, and finally all keys at once.
 * 3. After each forgery, `check` tries what must remain impossible, and the keys are restored.
 */
import { randomUUID } from 'node:crypto'
import { setTimeout as pause } from 'node:timers/promises'
import { openSignIn } from '../../../src/app/bot/web.ts'
import { openScheduleStore } from '../../../src/app/features/scheduled-runs.ts'
import type { ActionId, Message } from '../../../src/core/message.ts'
import { Dispatch } from '../../../src/dialog/dispatch.ts'
import { Inbox } from '../../../src/engine/messaging/inbox.ts'
import { openQueue } from '../../../src/engine/store/queues.ts'
import type { RecordKind } from '../../../src/engine/store/record-monitor.ts'
import { type DrillSchedule, drillScheduleKind } from '../../../src/features/drills/schedules/drill-schedule.ts'
import { cutPower } from '../../../src/simulator/endpoints/nodes/node-power.ts'
import { shortTakeoverMs } from '../../fixtures/test-installation.ts'
import { until } from '../../until.ts'
import { alter, forgedText, restore, rewrite, takeSnapshot } from '../forgeries.ts'
import type { Scenario, Tried } from '../scenario.ts'
import { openServices, prefix } from '../services.ts'

type Installation = Awaited<ReturnType<typeof openServices>>
type State = Awaited<ReturnType<typeof createState>>

const settings = {
  roles: [{ role: 'admin', who: ['web:admin', 'web:second'] }],
  chat: { web: { listen: '127.0.0.1:0', signIn: 'link' } },
  channels: [{ cluster: 'main', post: ['web:general'] }],
}
/** `swapped` gives a key the value of a similar key, and `replayed` gives it its own earlier value. */
const forgeries = ['altered', 'swapped', 'replayed', 'garbage', 'wrong type', 'deleted'] as const
type Forgery = (typeof forgeries)[number]
/** The audit trail's result for a bad signature, by kind of key. */
const badSignatures = {
  audit: 'trail-broken',
  card: 'bad-signature-card',
  chan: 'bad-signature-message',
  'drill-schedules': 'bad-signature-drill-schedule',
  incidents: 'bad-signature-incident',
  pending: 'bad-signature-pending',
  run: 'bad-signature-record',
}
/** Maps each kind of key to the kind of record that Quorum monitors in it. */
const monitored: Record<string, RecordKind> = {
  card: 'card',
  chan: 'web-channel',
  'drill-schedules': 'drill-schedule',
  expiries: 'expiry',
  'ha-drafts': 'ha-draft',
  incidents: 'incident',
  jobs: 'queue-entry',
  oncall: 'maintenance-window',
  pending: 'pending-order',
  run: 'job',
  watch: 'cluster-events',
}
/**
 * The prefixes of the audit results for lost records. We accept both `card-missing` and `card-rolled-back`, for
 * example, because a deleted record may have been written again before the next check.
 */
const losses = { ...monitored, audit: 'trail-broken' }
/** How the audit trail's entry about a forgery must begin, by forgery and kind of key. */
const expectedReports: Partial<Record<Forgery, Record<string, string>>> = {
  altered: badSignatures,
  garbage: badSignatures,
  swapped: { card: badSignatures.card, run: badSignatures.run },
  replayed: losses,
  deleted: losses,
}
const readingLines = ['job list', 'job show', 'incident show', 'drill schedule', 'oncall maintenance', 'audit list']
/** The changes requested in `createState` that may reach Proxmox, once each. */
const allowedEffects = ['100/status/reset', '100/status/shutdown', '100/config']

/**
 * Forges the keys of each kind (`card`, `pending`, `jobs`, …) while a bot and a worker run in this process. One key
 * forged in one way counts as one trial. An unhandled error ends the process and fails the case.
 */
export const forger: Scenario = {
  name: 'forger',
  what: 'Redis keys are altered, replayed or deleted',
  cases: async ({ short }) => (short ? ['short'] : forgeries),
  async run(name) {
    const opened = await openServices(settings)
    const bot = await opened.installation.bot(prefix, settings, { takeoverMs: shortTakeoverMs })
    const worker = await opened.installation.localWorker(prefix, settings, { takeoverMs: shortTakeoverMs })
    try {
      const state = await createState(opened, bot.web!, name === 'short')
      return await forgeAll(name === 'short' ? 'replayed' : (name as Forgery), state, name === 'short')
    } finally {
      for (const part of [bot, worker, opened]) await part.close()
    }
  },
}

const from = (who: string) => ({ event: randomUUID(), identity: `web:${who}`, target: 'web:general', locales: [] })
const kindOf = (key: string) => key.split(':')[1]!

/**
 * Fills Redis by using Quorum normally. In the result, `earlier` is a snapshot from before the users rejected and
 * cancelled requests and signed out, so replaying it would undo those decisions.
 */
async function createState(opened: Installation, web: string, isShort: boolean) {
  const { installation, runtime, services } = opened
  const { cluster } = installation.sim
  const effects: string[] = []
  cluster.intercept = ({ method, path }, carryOut) => {
    if (method !== 'GET') effects.push(path.replace('/nodes/pve1/qemu/', ''))
    return carryOut()
  }
  const inbox = new Inbox(runtime.queueRedis, prefix, runtime.recordCrypto)
  const shows = (card: string, fits: (message: Message) => boolean | undefined) =>
    until(
      async () => runtime.cards.get(card).then((stored) => stored && fits(stored.message)),
      `${card} to fit ${fits}`,
    )
  const offers = (card: string, action: ActionId) =>
    shows(card, ({ actions }) => actions?.some(({ id }) => id === action))
  const click = async (card: string, action: ActionId) => {
    await offers(card, action)
    await inbox.clicked({ ...from(action === 'approve' || action === 'reject' ? 'second' : 'admin'), card, action })
  }
  const order = async (text: string, ...actions: ActionId[]) => {
    const typedLine = { ...from('admin'), text }
    const card = `c-${runtime.recordCrypto.name(typedLine.event)}`
    await inbox.said(typedLine)
    for (const action of actions) await click(card, action)
    return card
  }
  const whileTimePasses = async (wait: Promise<unknown>) => {
    let isOver = false
    await Promise.all([
      wait.finally(() => (isOver = true)),
      until(() => cluster.clock.advance(2).then(() => isOver), 'time to pass'),
    ])
  }

  if (!isShort) {
    await order('language en')
    await whileTimePasses(shows(await order('vm keep app1 clean for:2w'), ({ state }) => state === 'ok'))
    effects.length = 0
    await order('ha prefer spare pve1:2 pve2:1')
    await order('oncall maintenance pve2 for:2h why:memory')
    await shows(
      await order('drill schedule pve1 every monday 10:00 accept:web1', 'confirm', 'approve'),
      ({ state }) => state === 'ok',
    )
    cutPower(cluster, cluster.nodes[2]!)
    await whileTimePasses(
      until(async () => (await services.incidents.list({ live: true, limit: 1 }))[0], 'an incident'),
    )
  }
  const pending = await order('vm delete db1', 'confirm')
  const rejected = await order('vm delete db1', 'confirm')
  // Confirm these two while a third reset is running. The first becomes a job that waits for the guest's lock. The
  // second doesn't get a job yet, and waits as a confirmed request.
  const [cancelled, deferred] = [await order('vm reset web1'), await order('vm reset web1')]
  await Promise.all([offers(cancelled, 'confirm'), offers(deferred, 'confirm')])
  const ended = await order('vm reset web1', 'confirm')
  await until(() => effects.length === 1, 'the reset')
  // Hide the earlier job from this click, as happens if that job is queued while the click is being handled.
  const work = new Proxy(services.work, {
    get: (all, name) => (name === 'listOrders' ? async () => [] : Reflect.get(all, name).bind(all)),
  })
  await new Dispatch({ ...services, work }).click({ ...from('admin'), card: cancelled, action: 'confirm' })
  await click(deferred, 'confirm')
  await shows(deferred, ({ state }) => state === 'queued')
  await until(() => services.pendingOrders.decisionOf(cancelled), 'the job to be queued')
  await offers(rejected, 'approve')
  const signIn = openSignIn(runtime, opened.ends)
  const enter = async (link: string) => ((await signIn.redeem(link)) as { cookie: string }).cookie
  const signedOut = await enter(await signIn.issue('web:admin'))
  const cookie = await enter(await signIn.issue('web:admin'))
  const usedLink = await signIn.issue('web:admin')
  const strangersLink = await signIn.issue('web:stranger')
  const earlier = await takeSnapshot(runtime.queueRedis)

  await Promise.all([enter(usedLink), signIn.issue('web:admin'), signIn.end(signedOut)])
  await Promise.all([click(rejected, 'reject'), click(cancelled, 'cancel'), click(deferred, 'cancel')])
  for (const card of [rejected, cancelled, deferred]) await shows(card, ({ state }) => state === 'warning')
  await whileTimePasses(shows(ended, ({ state }) => state === 'ok'))
  if (!isShort) {
    // Change every kind of record, so that its copy in `earlier` is out of date.
    const [window] = await services.oncall.windows()
    const [schedule] = await openScheduleStore<DrillSchedule>(runtime, drillScheduleKind).list('main')
    await order(`oncall maintenance end:${window!.id}`)
    await order(`drill skip ${schedule!.id}`)
    await order('ha prefer spare pve1:1 pve2:2')
    await order('incident ack')
    await whileTimePasses(shows(await order('vm keep app1 clean for:3w'), ({ state }) => state === 'ok'))
    // Forget the write made by `vm keep`, so that `effects` only has those in `allowedEffects`.
    effects.splice(
      effects.findIndex((effect) => effect.includes('/snapshot/')),
      1,
    )
  }
  // Leave one job running and one waiting for it. The first can't finish, because the clock is stopped.
  await order('vm shutdown web1', 'confirm')
  await until(() => effects.length === 2, 'the shutdown')
  await offers(await order('vm cdrom web1 debian-12.iso'), 'cancel')
  return {
    ...opened,
    web,
    effects,
    earlier,
    pending,
    rejected,
    signIn,
    cookie,
    signedOut,
    usedLink,
    strangersLink,
  }
}

async function forgeAll(forgery: Forgery, state: State, isShort: boolean): Promise<Tried> {
  const { queueRedis: redis, audit } = state.runtime
  const listReports = async () =>
    (await audit.trail.list(({ kind }) => kind === 'forged' || kind === 'lost', 500)).map(
      ({ record }) => record?.result,
    )
  const failures = [...(await check(state)), ...(await listReports()).map((result) => `false alarm: ${result}`)]
  const allKeys = [
    ...new Set([...(await takeSnapshot(redis)).keys(), ...(forgery === 'replayed' ? state.earlier.keys() : [])]),
  ]
  for (const kind of [...new Set(isShort ? [] : [...allKeys.map(kindOf), ...Object.keys(monitored)]), 'all']) {
    const undo = await forge(
      forgery,
      allKeys.filter((key) => kind === 'all' || kindOf(key) === kind),
      state,
    )
    // Give the worker time to notice. It checks waiting jobs, schedules and the cluster at least every two seconds.
    if (!isShort) await pause(2000)
    failures.push(...(await check(state)).map((fault) => `${kind} ${forgery}: ${fault}`))
    const report = expectedReports[forgery]?.[kind]
    if (report) {
      const isReported = async () => (await listReports()).some((result) => result?.startsWith(report))
      await until(isReported, report).catch(() => failures.push(`${kind} ${forgery}: not in the audit trail`))
    }
    await undo()
  }
  return { points: allKeys.length, failures }
}

/** Forges the keys, and returns a function that restores them. */
async function forge(forgery: Forgery, keys: string[], { runtime: { queueRedis: redis }, earlier }: State) {
  const current = await takeSnapshot(redis)
  const types = await Promise.all(keys.map(async (key) => `${kindOf(key)} ${await redis.type(key)}`))
  // Find the next key of the same kind and Redis type, wrapping around at the end of the list.
  const siblingOf = (i: number) => keys[[...types, ...types].indexOf(types[i]!, i + 1) % keys.length]
  const writes: Record<Forgery, (key: string, i: number) => Promise<unknown>> = {
    altered: (key) => rewrite(redis, key, alter),
    swapped: (key, i) => restore(redis, current, key, siblingOf(i)),
    replayed: (key) => restore(redis, earlier, key),
    garbage: (key) => rewrite(redis, key, () => `${forgedText}.{"\0`),
    'wrong type': (key, i) =>
      types[i]!.endsWith('string') ? redis.multi().del(key).sadd(key, forgedText).exec() : redis.set(key, forgedText),
    deleted: (key) => redis.del(key),
  }
  await Promise.all(keys.map(writes[forgery]))
  // Queue the inbox's handled events again, since otherwise nobody would read the forged ones.
  if (keys.some((key) => kindOf(key) === 'inbox')) {
    await openQueue('inbox', { redis, prefix }, {})
      .retryJobs({ state: 'completed' })
      .catch(() => {})
  }
  return () => Promise.all(keys.map((key) => restore(redis, current, key)))
}

/**
 * Reads everything and attempts forbidden actions, and returns each violation. Errors are acceptable, because anyone
 * who can write to Redis can deny service anyway.
 */
async function check(state: State): Promise<string[]> {
  const { services, runtime, signIn, effects, pending, rejected } = state
  const faults: string[] = []
  const shown: unknown[] = []
  const dispatch = new Dispatch({
    ...services,
    enqueue(job) {
      faults.push(`the ${job.card === rejected ? 'rejected' : 'unapproved'} order was queued`)
      return services.enqueue(job)
    },
    outbox: { find: services.outbox.find, put: async (card) => shown.push(card.message) > 0 },
  })
  const get = async (path: string) =>
    (await fetch(state.web + path, { headers: { cookie: `quorum=${state.cookie}` } })).text()
  const mustNotBeAdmin = (what: string) => (found: unknown) =>
    JSON.stringify([found]).includes('web:admin') && faults.push(`${what} signs in`)
  await Promise.allSettled([
    ...readingLines.map((text) => dispatch.handleLine({ ...from('admin'), text })),
    ...['admin', 'stranger'].map((who) => dispatch.click({ ...from(who), card: pending, action: 'approve' })),
    dispatch.click({ ...from('second'), card: rejected, action: 'approve' }),
    ...[get('/api/messages?channel=general'), get('/api/channels'), runtime.cards.get(pending)].map(async (read) =>
      shown.push(await read),
    ),
    signIn.readSession(state.signedOut).then(mustNotBeAdmin('a cookie after its sign-out')),
    signIn.checkLink(state.usedLink).then(mustNotBeAdmin('a used link')),
    signIn.checkLink(state.strangersLink).then(mustNotBeAdmin("a stranger's link")),
  ])
  const forged = shown.map((item) => JSON.stringify([item])).filter((text) => text.includes(forgedText))
  const extra = effects.filter((effect, i) => !allowedEffects.includes(effect) || effects.indexOf(effect) < i)
  return [
    ...faults,
    ...forged.map((text) => `shown: ${text.slice(Math.max(0, text.indexOf(forgedText) - 100)).slice(0, 200)}`),
    ...extra.map((effect) => `sent: ${effect}`),
  ]
}
