import { afterAll, beforeAll, expect, test, vi } from 'vitest'
import { parseRedisUrl } from '../../../src/config.ts'
import type { Message } from '../../../src/core/message.ts'
import { connect, type Redis } from '../../../src/engine/store/redis.ts'
import { readLastPoll } from '../../../src/features/watch/event-log.ts'
import { cutNetwork, healNetwork } from '../../../src/simulator/endpoints/nodes/node-power.ts'
import { TestInstallation, until } from '../../fixtures/test-installation.ts'
import type { Chat } from '../../fixtures/web-chat.ts'
import { Caller } from '../../simulator/calls.ts'

/** Two installations watch the same simulated cluster. Bot and worker of the second are killed four times. */
let installation: TestInstallation
let redis: Redis
let undisturbed: Chat
let killed: KilledInstallation

/** A watcher corrects its idea of the cluster's clock when that is off by 5 s and one poll. */
const clockToleranceSeconds = 6
const shortlyBeforeResetSeconds = 48
const shortlyBeforeRecoverySeconds = 104
const stepSeconds = 4

/**
 * Watchers date a loss by their own clock, so the cluster's runs in real time until they have seen it. After that it
 * moves only when the test lets it, so that a busy machine makes no node late.
 */
beforeAll(async () => {
  installation = await TestInstallation.start({ seed: 5, speed: 0 })
  redis = connect(parseRedisUrl(installation.redis.url)!, 'queue', () => {})
  killed = new KilledInstallation(await installation.environment('killed', settings()))
  const lab = new Caller(installation.sim)
  const { clock, nodes } = installation.sim.cluster
  const created = await lab.begin('POST', '/nodes/pve1/qemu', { vmid: 100, name: 'Win11', scsi0: 'Storage:8' })
  await clock.advance(22)
  expect(created.exitstatus).toBe('OK')
  const { ha } = nodes[0]!.config
  ha.resources.set('vm:100', { sid: 'vm:100', type: 'vm', keys: { state: 'started' } })
  const keys = { resources: 'vm:100', nodes: 'pve1:3,pve2:2,pve3:1' }
  ha.rules.set('grupoHA', { rule: 'grupoHA', type: 'node-affinity', order: 1, keys })
  await clock.advance(40)
  expect(ha.manager.service_status?.['vm:100']).toMatchObject({ state: 'started', node: 'pve1', running: 1 })
  clock.setSpeed(1)
  ;[undisturbed] = await Promise.all([
    installation.both(await installation.environment('calm', settings())),
    killed.start(),
  ])
  await until(
    async () => (await redis.exists('calm:watch:main:kept', 'killed:watch:main:kept')) === 2,
    'both watchers to see the healthy cluster',
  )
  await untilClockIsKnown()
})

async function untilClockIsKnown(): Promise<void> {
  const { clock } = installation.sim.cluster
  for (const prefix of ['calm', 'killed']) {
    await until(async () => {
      const poll = await readLastPoll({ redis, prefix, recordCrypto: installation.recordCrypto, cluster: 'main' })
      return Math.abs(Date.parse(poll?.view?.clock ?? '') / 1000 - clock.now()) <= clockToleranceSeconds
    }, "the watcher to learn the cluster's clock")
  }
}

/**
 * Advances the cluster's clock by one step, and waits until the watchers have read it. An incident dates a VM's start
 * by subtracting its uptime from the watcher's clock, so a clock that runs ahead would shorten the downtime.
 */
async function advanceWatched(): Promise<void> {
  await installation.sim.cluster.clock.advance(stepSeconds)
  await untilClockIsKnown()
}

afterAll(async () => {
  redis.disconnect()
  await installation.close()
})

/** Polls often, since the clock of the cluster runs faster than ours. */
const settings = () => {
  const { sim, folder } = installation
  const tokens = { read: sim.readToken, act: sim.token }
  const tls = { ca: `${folder}/ca.pem` }
  return {
    clusters: [{ name: 'main', endpoints: sim.endpoints, tokens, tls, poll: '250ms' }],
    channels: [
      { cluster: 'main', post: ['web:ops'] },
      { cluster: 'main', post: ['web:guardia'], language: 'es' },
    ],
  }
}

class KilledInstallation {
  chat!: Chat
  readonly #env: Record<string, string>
  #running!: ReturnType<TestInstallation['pair']>
  /** Loaded in advance, so that a restart is quick. */
  #next: ReturnType<TestInstallation['pair']>

  constructor(env: Record<string, string>) {
    this.#env = env
    this.#next = installation.pair(env)
  }

  async start(): Promise<void> {
    this.#running = this.#next
    this.#next = installation.pair(this.#env)
    this.chat = await this.#running.begin()
  }

  async kill(): Promise<void> {
    await this.#running.kill9()
    await installation.expireLocks('killed')
  }

  async restart(): Promise<void> {
    await this.kill()
    await this.start()
  }
}

/**
 * Everything that people can read of the incident in a channel, without times and durations. The margin of quorum is
 * left out: it is reported after a minute of real watching, which on a slow machine only the undisturbed watcher may
 * reach.
 */
async function readIncident(chat: Chat, channel: string): Promise<string[]> {
  const isCompared = ({ incident, event }: Message) => incident !== undefined && event?.kind !== 'quorum.margin'
  const all = (await chat.messages(channel)).filter(({ message }) => isCompared(message))
  const describe = ({ state, title, event, actions = [], fields = [] }: Message, thread: string | undefined) =>
    [
      thread === undefined ? 'card' : 'line',
      state,
      title.replace(/\d+ (min|s)\b.*|\d\d:\d\d(:\d\d)?/, 'a while'),
      event?.kind,
      ...actions.map(({ id }) => id),
      ...fields.map(({ name }) => name),
    ].join(' | ')
  return all.map(({ message, threadId }) => describe(message, threadId)).sort()
}

/** Seconds, from `VM 100 (Win11) started on pve2; downtime 2 min 56 s (± 2 s)`. */
function readDowntime(title: string): { seconds: number; uncertainty: number } {
  const pattern = /^VM 100 \(Win11\) started on pve2; downtime (?:(\d+) min ?)?(?:(\d+) s)? \(± (\d+) s\)$/
  const [, minutes = 0, seconds = 0, uncertainty] = pattern.exec(title) ?? []
  expect(uncertainty, title).toBeDefined()
  return { seconds: Number(minutes) * 60 + Number(seconds), uncertainty: Number(uncertainty) }
}

test('a node loses its network: the cards are the same, whether or not bot and worker are killed in each phase', async () => {
  const { cluster } = installation.sim
  const { clock } = cluster
  const pve1 = cluster.nodes.find(({ name }) => name === 'pve1')!
  const chats = () => [undisturbed, killed.chat]
  const forBoth = (work: (chat: Chat, i: number) => Promise<unknown>) => Promise.all(chats().map(work))

  /** Lets time pass until both incidents have such a line in their thread. */
  const line = (what: string, fits: (message: Message) => boolean, advance = () => clock.advance(stepSeconds)) =>
    until(
      async () => {
        await advance()
        const found = await Promise.all(
          chats().map(async (chat) => {
            const messages = await chat.messages('ops').catch(() => [])
            return messages.find(({ message, threadId }) => threadId !== undefined && fits(message))
          }),
        )
        return found.every((one) => one !== undefined) && (found as NonNullable<(typeof found)[number]>[])
      },
      what,
      40_000,
    )
  const lineAbout = (kind: string, advance?: () => Promise<void>) =>
    line(kind, ({ event }) => event?.kind === kind, advance)

  // The VM runs on until its node resets itself.
  let stoppedAt = 0
  cluster.listeners.add(({ kind }) => {
    if (kind === 'watchdog-reset') stoppedAt ||= clock.now()
  })
  const cutAt = clock.now()
  cutNetwork(cluster, pve1)
  await forBoth((chat) => chat.card(({ event }) => event?.kind === 'node.lost', 'the loss', 'ops'))
  clock.setSpeed(0)
  const lost = await lineAbout('node.lost')
  const ids = lost.map(({ message }) => message.incident!)
  // The click is accepted, and the bot killed before it may have handled it.
  const clicks = lost.map(({ threadId }, i) => chats()[i]!.click('operator', threadId!, 'ack'))
  expect(await Promise.all(clicks)).toEqual([202, 202])
  await killed.restart()
  await forBoth((chat, i) =>
    chat.card(
      ({ incident, actions }, { threadId }) =>
        incident === ids[i] && actions?.at(-1)?.id === 'run.incident.take' && !threadId,
      'the acknowledgement in the other channel',
      'guardia',
    ),
  )

  // The minute before the reset passes in an instant here, so the watchers get time for what they would have read in
  // it.
  await clock.advance(Math.max(0, cutAt + shortlyBeforeResetSeconds - clock.now()))
  await untilClockIsKnown()
  const showsRunningVm = ({ text = '' }: Message) => text.includes('Win11 is still running')
  await forBoth((chat) => chat.card(showsRunningVm, 'the running VM', 'ops'))

  // The downtime begins when a watcher notices the reset, so let the reset happen in real time too.
  clock.setSpeed(1)
  await until(() => stoppedAt > 0, 'the reset')
  await forBoth((chat, i) =>
    chat.card(
      (card, { threadId }) => card.incident === ids[i] && !threadId && !showsRunningVm(card),
      'the stopped VM',
      'ops',
    ),
  )
  clock.setSpeed(0)

  await lineAbout('node.fencing', advanceWatched)
  while (clock.now() < cutAt + shortlyBeforeRecoverySeconds) await advanceWatched()
  // The VM is recovered while the second installation does not run. That happens in real time, because a restarted
  // worker assumes that the cluster's clock has kept pace with its own.
  clock.setSpeed(1)
  await killed.kill()
  const findStart = () => cluster.nodes[1]!.tasks.find(({ type }) => type === 'qmstart')
  await until(() => findStart()?.endtime, 'the start on pve2')
  await killed.start()
  clock.setSpeed(0)
  await lineAbout('guest.recovered', advanceWatched)
  const recovered = await line('the recovery', ({ title }) => / started on /.test(title), advanceWatched)
  const [one, other] = recovered.map(({ message }) => readDowntime(message.title))
  const difference = Math.abs(one!.seconds - other!.seconds)
  expect(difference).toBeLessThanOrEqual(one!.uncertainty + other!.uncertainty)
  const start = findStart()!
  for (const { seconds, uncertainty } of [one!, other!]) {
    expect(Math.abs(start.endtime! - stoppedAt - seconds)).toBeLessThanOrEqual(uncertainty + clockToleranceSeconds)
  }

  healNetwork(cluster, pve1)
  await lineAbout('node.back')
  await killed.restart()
  for (const { message } of await lineAbout('guest.moved')) {
    expect(message.title).toBe('VM 100 (Win11) failed back to pve1')
  }

  await forBoth((chat, i) => chat.say('viewer', `incident export ${ids[i]}`, 'ops'))
  await killed.restart()
  await forBoth(async (chat, i) => {
    const exported = await chat.card(({ title }) => title === `Export of incident ${ids[i]}`, 'the export', 'ops')
    expect(exported.message.log!.join('\n')).toContain('Time to acknowledge')
    await chat.card(
      ({ incident, state }, { threadId }) => incident === ids[i] && state === 'ok' && !threadId,
      'the end',
      'ops',
    )
  })

  const kinds = ['node.lost', 'node.fencing', 'node.fenced', 'guest.recovered', 'node.back', 'guest.moved']
  for (const channel of ['ops', 'guardia']) {
    // The last lines of a channel may still be on their way; a line that was posted twice stays.
    await vi.waitFor(async () => {
      const [expected, actual] = await Promise.all(chats().map((chat) => readIncident(chat, channel)))
      expect(actual).toEqual(expected)
      for (const kind of kinds) {
        expect(actual!.filter((text) => text.startsWith('line') && text.includes(` ${kind}`))).toHaveLength(1)
      }
      expect(actual!.filter((text) => text.startsWith('card | ok'))).toHaveLength(1)
      expect(actual!.filter((text) => /^line \| info \| pve1 .*\(self-fencing\)/.test(text))).toHaveLength(1)
    }, 20_000)
  }
})
