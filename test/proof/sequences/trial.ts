/**
 * One try of some lines: a new bot and worker, in front of the examples' cluster as it was saved.
 *
 * Lines and clicks go into the bot's inbox, and cards are read from the outbox. The cluster's time jumps ahead only while a job runs.
 * So a line that has waited is planned in the very second in which the job before it ended, while Proxmox's lists still lag.
 *
 * A worker's watcher measures its waits in real time, and would judge nothing within a trial. The trial therefore takes the lease
 * with a watcher on the cluster's clock. The worker makes incidents of its events as usual.
 */
import '../../fixtures/local-network.ts'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { startBot } from '../../../src/app/bot/bot.ts'
import { createWatcher } from '../../../src/app/features/watch/watch.ts'
import { loadCatalogue } from '../../../src/app/runtime.ts'
import { startWorker } from '../../../src/app/worker/worker.ts'
import { answerCardKey } from '../../../src/core/cards/card-keys.ts'
import type { ClusterEvent } from '../../../src/core/cluster-events.ts'
import type { Action, Message } from '../../../src/core/message.ts'
import { Expectations } from '../../../src/engine/jobs/expectations.ts'
import { StoredWork } from '../../../src/engine/jobs/own-work.ts'
import { Runs } from '../../../src/engine/jobs/runs.ts'
import { Inbox } from '../../../src/engine/messaging/inbox.ts'
import { CardStore } from '../../../src/engine/messaging/outbox.ts'
import { connect, type Redis } from '../../../src/engine/store/redis.ts'
import { IncidentStore } from '../../../src/features/incidents/incident-store.ts'
import type { Incident } from '../../../src/features/incidents/incidents.ts'
import { EventLog } from '../../../src/features/watch/event-log.ts'
import type { WatchState } from '../../../src/features/watch/state.ts'
import type { Watcher } from '../../../src/features/watch/watcher.ts'
import { createProxmoxWriter } from '../../../src/proxmox/client.ts'
import { installCeph } from '../../../src/simulator/ceph/install.ts'
import type { SimCluster } from '../../../src/simulator/model/model.ts'
import { isIdle, rewindCluster, saveCluster, settle } from '../../../src/simulator/saved-cluster.ts'
import { prepareExamples } from '../../commands/fixtures/example-cluster.ts'
import { longTakeoverMs, type ProcessSettings } from '../../fixtures/bot-and-worker.ts'
import { TestInstallation, until } from '../../fixtures/test-installation.ts'

const prefix = 'trial'
const tickMs = 20
/** A job that is not waiting sends its next request sooner than this. */
const quietMs = 4
const tickSeconds = 5
const watchIntervalSeconds = 12
/** The cluster's clock goes on between the start of a poll and the watcher's own reading of it. */
const pollTimeSlackMs = 500
/** The watcher calls a guest dead after 30 s, and needs some polls before and after. */
const restSeconds = 60
const endTimeoutMs = 45_000

/** What the trials of a process share, one after the other. */
export interface Site {
  installation: TestInstallation
  bot: ProcessSettings
  worker: ProcessSettings
  savedCluster: Buffer
}

const openProxmox = ({ sim: { endpoints, token, ca } }: TestInstallation): ReturnType<typeof createProxmoxWriter> =>
  createProxmoxWriter({ cluster: 'main', endpoints, auth: { token }, tls: { ca } })

export async function openSite(): Promise<Site> {
  const installation = await TestInstallation.start({ transport: 'pipes', speed: 200 })
  installation.isLab = true
  const { sim } = installation
  // The same line then chooses the same node each time.
  for (const [index, node] of sim.cluster.nodes.entries()) node.hardware.memory *= 4 - index

  const proxmox = openProxmox(installation)
  await prepareExamples(sim.cluster, proxmox)
  await proxmox.close()
  // What runs at a time of day would run in some trials and not in others.
  sim.cluster.nodes[0]!.config.replication!.clear()
  // Its finding would cost each trial a plan for the same button.
  delete sim.cluster.nodes[1]!.proxyCertificate
  // The installation of the packages runs in a terminal, and would take longer than all the rest of `ceph setup`.
  for (const node of sim.cluster.nodes) installCeph(node)
  for (const server of ['dc1.lab.test', '10.0.0.5'])
    sim.cluster.directories.set(server, { binds: new Map(), users: [], groups: [] })
  await settle(sim.cluster)

  const tokens = { read: sim.readToken, act: sim.token, access: sim.accessToken }
  const tls = { ca: join(installation.folder, 'ca.pem') }
  const settings = {
    clusters: [{ name: 'main', endpoints: sim.endpoints, tokens, tls, root: { password: sim.root.password } }],
    roles: [{ role: 'admin', who: ['web:ana', 'web:luis'] }],
    // Drills and changes of access keep their approval, which the colleague gives.
    approvals: { destroys: 0 },
    watch: { agents: 'off', probes: 'off' },
  }
  const bot = await installation.settingsOf('bot', prefix, settings)
  const worker = await installation.settingsOf('root-worker', prefix, settings)
  return { installation, bot: { ...bot, config: { ...bot.config, chat: {} } }, worker, savedCluster: saveCluster(sim) }
}

type Person = 'web:ana' | 'web:luis'

/** A line or a click, with the newest state of the card that answers it. */
export interface Sent {
  line: string
  person: Person
  card: string
  message?: Message | undefined
  endedAtMs?: number | undefined
  /** Where the last answer to its question comes among all answers, from 1. A line that has asked nothing has none. */
  answerNumber?: number
  /** The question that was answered, for as long as the card still shows it. */
  answeredQuestion?: string
  isCancelled?: boolean
  /** How long its person still hesitates. */
  ticksToConfirm?: number
  /** The private card that would refuse its last click. */
  refusalCard?: string
}

export const hasEnded = ({ message }: Sent): boolean =>
  message !== undefined && (message.form !== undefined || !['queued', 'running', 'waiting'].includes(message.state))

export const hasSucceeded = ({ state, form }: Message): boolean => !form && ['ok', 'warning', 'info'].includes(state)

const findAgreeButton = ({ message }: Sent): Action | undefined =>
  message?.actions?.find(({ id }) => id === 'confirm' || id === 'approve')

/**
 * Tells one question from the next. The card's version cannot, since it also changes with the list of lines that wait.
 */
const identifyQuestion = (sent: Sent): string => JSON.stringify([sent.message?.text, findAgreeButton(sent)])

/** Whether its question was answered, and the card does not show that yet. */
const awaitsReaction = (sent: Sent): boolean => !hasEnded(sent) && sent.answeredQuestion !== undefined

/** Whether its card shows a question that nobody has answered. */
export const isAsking = (sent: Sent): boolean =>
  !hasEnded(sent) && findAgreeButton(sent) !== undefined && !awaitsReaction(sent)

export const describeSent = ({ line, message }: Sent): string =>
  `${line} → ${message?.state}: ${message?.error?.says ?? message?.text ?? message?.progress?.label ?? message?.title}`

let idCount = 0

export class Trial {
  readonly cluster: SimCluster
  readonly #site: Site
  readonly #redis: Redis
  readonly #inbox: Inbox
  readonly #cards: CardStore
  readonly #events: EventLog<WatchState>
  readonly #closers: (() => Promise<unknown>)[] = []
  #watcher: Watcher | undefined
  readonly #pollTimes: { labMs: number; realMs: number }[] = []
  #watchedAtSeconds = 0
  #requestCount = 0
  #answerCount = 0

  private constructor(site: Site) {
    const { sim, recordCrypto } = site.installation
    this.cluster = sim.cluster
    this.cluster.intercept = (_call, carryOut) => {
      this.#requestCount++
      return carryOut()
    }
    this.#site = site
    this.#redis = connect(site.bot.environment.redis!, 'queue', () => {})
    const subscriber = this.#redis.duplicate({ lazyConnect: true })
    this.#closers.push(async () => subscriber.disconnect())
    this.#inbox = new Inbox(this.#redis, prefix, recordCrypto)
    this.#cards = new CardStore(this.#redis, prefix, recordCrypto)
    this.#events = new EventLog({ redis: this.#redis, subscriber, prefix, recordCrypto, cluster: 'main' })
  }

  static async run<T>(site: Site, watch: 'watched' | 'unwatched', play: (trial: Trial) => Promise<T>): Promise<T> {
    await rewindCluster(site.installation.sim, site.savedCluster)
    const trial = new Trial(site)
    try {
      await trial.#events.acquireLease('trial', longTakeoverMs)
      if (watch === 'watched') await trial.#startWatcher()
      await trial.#startProcesses()
      return await play(trial)
    } finally {
      await Promise.all([trial.#inbox.close(), ...trial.#closers.map((close) => close())])
      await trial.#redis.flushall()
      trial.#redis.disconnect()
    }
  }

  readonly #labTime = (): number => Math.round(this.cluster.clock.now() * 1000)

  async #startWatcher(): Promise<void> {
    const proxmox = openProxmox(this.#site.installation)
    this.#closers.push(() => proxmox.close())
    const { recordCrypto } = this.#site.installation
    const runs = new Runs(this.#redis, prefix, recordCrypto)
    const expectations = new Expectations({ redis: this.#redis, prefix, recordCrypto, now: Date.now })
    const append = this.#events.append.bind(this.#events)
    this.#events.append = (lease, stored, state, events) =>
      append(
        lease,
        stored,
        state,
        events.map((event) => this.#withRealBeginning(event)),
      )
    this.#watcher = createWatcher({
      work: new StoredWork(runs, await loadCatalogue(), expectations),
      cluster: 'main',
      log: this.#events,
      proxmox,
      pollMs: watchIntervalSeconds * 1000,
      holder: 'trial',
      clock: { now: Date.now, steady: this.#labTime },
      clusterTime: this.#labTime,
      warn: () => {},
    })
    for (let polls = 0; polls < 2; polls++) await this.#pass(watchIntervalSeconds)
  }

  /**
   * Converts the beginning of an event to the real clock, by which jobs are dated. The watcher subtracts a duration
   * from its real time, and here that duration is measured on the cluster's clock, which runs much faster.
   */
  #withRealBeginning(event: ClusterEvent): ClusterEvent {
    const { seenAt, beganAt } = event
    if (seenAt === undefined || beganAt === undefined) return event

    const beganAtLabMs = this.#pollTimes.at(-1)!.labMs - (seenAt - beganAt)
    const firstPoll = this.#pollTimes.find(({ labMs }) => labMs >= beganAtLabMs - pollTimeSlackMs)!
    return { ...event, beganAt: firstPoll.realMs }
  }

  async #startProcesses(): Promise<void> {
    const { installation, bot, worker } = this.#site
    const dataDir = join(installation.folder, `trial${++idCount}`)
    const environment = { ...bot.environment, dataDir, takeoverMs: longTakeoverMs }
    const options = { environment, labTime: this.#labTime, tempo: 40 }

    const processes = await Promise.all([
      startBot({ ...bot, ...options }),
      startWorker({ ...worker, ...options, root: true }),
    ])
    this.#closers.push(...processes.map(({ close }) => close))
  }

  async #pass(seconds: number): Promise<void> {
    const { clock } = this.cluster
    await clock.advance(seconds)
    if (clock.now() - this.#watchedAtSeconds < watchIntervalSeconds) return

    this.#watchedAtSeconds = clock.now()
    this.#pollTimes.push({ labMs: this.#labTime(), realMs: Date.now() })
    await this.#watcher?.pollOnce()
  }

  async type(line: string, person: Person = 'web:ana'): Promise<Sent> {
    const [sent] = await this.paste([line], person)
    return sent!
  }

  /** Sends the lines as one message. */
  async paste(lines: readonly string[], person: Person = 'web:ana'): Promise<Sent[]> {
    const event = `event${++idCount}`
    const text = lines.map((line) => `/pve ${line}`).join('\n')
    await this.#inbox.said({ event, identity: person, target: 'web:general', text, locales: ['en'] })

    const hash = (name: string): string => this.#site.installation.recordCrypto.name(name)
    return lines.map((line, index) => {
      const lineEvent = index === 0 ? event : `${event}#${index + 1}`
      return { line, person, card: answerCardKey({ event: lineEvent }, { hash }) }
    })
  }

  async #press(sent: Sent, { id, plan }: Pick<Action, 'id' | 'plan'>): Promise<void> {
    const { card, person } = sent
    const colleague = person === 'web:ana' ? 'web:luis' : 'web:ana'
    const identity = id === 'approve' ? colleague : person
    const click = { event: `event${++idCount}`, identity, target: 'web:general', card, locales: ['en'] }
    sent.refusalCard = `r-${this.#site.installation.recordCrypto.name(click.event)}`
    await this.#inbox.clicked(plan === undefined ? { ...click, action: id } : { ...click, action: id, plan })
  }

  #recordAnswer(sent: Sent): void {
    sent.answerNumber = ++this.#answerCount
    sent.answeredQuestion = identifyQuestion(sent)
  }

  /** Presses Confirm, or has the colleague press Approve. */
  async agree(sent: Sent): Promise<void> {
    this.#recordAnswer(sent)
    await this.#press(sent, findAgreeButton(sent)!)
  }

  async cancel(sent: Sent): Promise<void> {
    if (isAsking(sent)) this.#recordAnswer(sent)
    sent.isCancelled = true
    await this.#press(sent, { id: 'cancel' })
  }

  /** Keeps reading these cards, and lets time pass while a job runs, until `isDone`. */
  async follow(lines: readonly Sent[], isDone: () => boolean | Promise<boolean>): Promise<void> {
    const deadlineMs = Date.now() + endTimeoutMs
    for (;;) {
      if (Date.now() > deadlineMs) throw new Error(`no end of ${lines.map(describeSent).join('; ')}`)

      await delay(tickMs)
      await this.#waitUntilQuiet()
      const nowMs = Date.now()
      await Promise.all(lines.filter((sent) => !hasEnded(sent)).map((sent) => this.#readCard(sent)))
      for (const sent of lines.filter(hasEnded)) sent.endedAtMs ??= nowMs
      if (await isDone()) return
      if (lines.some(({ message }) => message?.state === 'running' && message.job)) await this.#pass(tickSeconds)
    }
  }

  /** Agrees to every question, until all of these cards have ended. */
  finish(lines: readonly Sent[], onTick?: () => Promise<void>): Promise<void> {
    return this.follow(lines, async () => {
      await this.#answerQuestions(lines)
      await onTick?.()
      return lines.every(hasEnded)
    })
  }

  /**
   * Each person sees the reaction to one answer before giving the next, so that their answers have a definite order.
   */
  async #answerQuestions(lines: readonly Sent[]): Promise<void> {
    for (const sent of lines.filter(isAsking)) {
      const isBusy = lines.some((other) => other.person === sent.person && awaitsReaction(other))
      if (sent.ticksToConfirm) sent.ticksToConfirm--
      else if (!isBusy) await this.agree(sent)
    }
  }

  /** On a busy machine, minutes of the cluster would otherwise pass between two reads of a job. */
  async #waitUntilQuiet(): Promise<void> {
    for (let tries = 0; tries < 10; tries++) {
      const countBefore = this.#requestCount
      await delay(quietMs)
      if (this.#requestCount === countBefore) return
    }
  }

  async #readCard(sent: Sent): Promise<void> {
    const card = await this.#cards.get(sent.card)
    sent.message = card?.message
    if (sent.answeredQuestion !== identifyQuestion(sent)) delete sent.answeredQuestion
    if (awaitsReaction(sent)) await this.#giveUpIfRefused(sent)
  }

  /** A colleague may have deleted the guest. The question then stays open, and the refusal counts as the line's answer. */
  async #giveUpIfRefused(sent: Sent): Promise<void> {
    const refusal = await this.#cards.get(sent.refusalCard!)
    if (!refusal?.message.error) return

    await this.#press(sent, { id: 'cancel' })
    sent.message = refusal.message
  }

  async ask(line: string): Promise<Message> {
    const sent = await this.type(line)
    await this.finish([sent])
    return sent.message!
  }

  /** Lets tasks, HA and Proxmox's lists come to rest. HA repeats a migration that fails without end, hence the limit. */
  async rest(): Promise<void> {
    let idleSeconds = 0
    for (let rounds = 0; rounds < 60 && idleSeconds < restSeconds; rounds++) {
      await this.#pass(watchIntervalSeconds)
      idleSeconds = isIdle(this.cluster) ? idleSeconds + watchIntervalSeconds : 0
    }
  }

  async listOpenIncidents(): Promise<Incident[]> {
    const store = new IncidentStore(this.#redis, prefix, this.#site.installation.recordCrypto)
    const { lastCursor } = await this.#events.loadState()
    await until(async () => (await store.readPosition('main')).cursor >= lastCursor, 'the worker to read all events')
    return (await store.newest()).filter(({ state }) => state !== 'resolved')
  }
}
