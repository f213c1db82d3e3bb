/**
 * Runs one trial of a command sequence: starts a new bot and worker on a freshly restored simulated cluster, and lets
 * the test type commands and click buttons. Input goes straight into the bot's Redis inbox, and the bot's chat messages
 * (cards) are read back from Redis.
 *
 * While commands are pending, we only advance the simulated clock if a job is running. A command that was waiting for a
 * job is therefore planned in the same second in which that job finishes, while Proxmox's lists are still out of date.
 *
 * A worker's own cluster watcher measures its waits in real time, so it would reach no conclusion during a short trial.
 * The trial takes the watcher's lease instead, and runs a watcher on the simulated clock. The worker turns that
 * watcher's events into incidents as usual.
 */

import '../../fixtures/local-network.ts'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { startBot } from '../../../src/app/bot/bot.ts'
import { createWatcher } from '../../../src/app/features/watch/watch.ts'
import { loadCatalogue } from '../../../src/app/runtime.ts'
import { startWorker } from '../../../src/app/worker/worker.ts'
import { answerCardKey, orderCardKey } from '../../../src/core/cards/card-keys.ts'
import type { PendingOrder } from '../../../src/core/cards/pending-order.ts'
import type { ClusterEvent } from '../../../src/core/cluster-events.ts'
import type { Action, Message } from '../../../src/core/message.ts'
import { Expectations } from '../../../src/engine/jobs/expectations.ts'
import { jobsQueue } from '../../../src/engine/jobs/job-service.ts'
import { JobStore } from '../../../src/engine/jobs/job-store.ts'
import { StoredWork } from '../../../src/engine/jobs/own-work.ts'
import { RedisPendingOrders } from '../../../src/engine/jobs/pending-orders.ts'
import { CardStore } from '../../../src/engine/messaging/card-store.ts'
import { Inbox } from '../../../src/engine/messaging/inbox.ts'
import { openQueue } from '../../../src/engine/store/queues.ts'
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
/** The real time between two polls of the cards. */
const tickMs = 20
/** A job that isn't waiting for anything sends its next request within this time. */
const quietMs = 4
/** How far the simulated clock advances after each poll while a job is running. */
const tickSeconds = 5
const watchIntervalSeconds = 12
/** Allows for the simulated clock moving on between the start of a poll and the moment the watcher reads the clock. */
const pollTimeSlackMs = 500
/**
 * How long the cluster must be idle to count as settled. The watcher declares a guest dead after 30 s, and needs a few
 * polls before and after that.
 */
const restSeconds = 60
/** Only ends a trial that hangs, so it must be enough on a busy machine. */
const endTimeoutMs = 120_000
/** The shortest delay that `at:` accepts is a minute. A message of this age makes it due in half a second. */
const scheduledMessageAgeMs = 59_500

/** The installation that all trials in a process share, one at a time. Each trial restores `savedCluster` first. */
export interface Site {
  installation: TestInstallation
  bot: ProcessSettings
  worker: ProcessSettings
  savedCluster: Buffer
}

const openProxmox = ({ sim: { endpoints, token, ca } }: TestInstallation): ReturnType<typeof createProxmoxWriter> =>
  createProxmoxWriter({ cluster: 'main', endpoints, auth: { token }, tls: { ca } })

/** Starts the cluster that the commands' examples refer to. `more` adds top-level keys to the configuration. */
export async function openSite(more: object = {}): Promise<Site> {
  const installation = await TestInstallation.start({ transport: 'pipes', speed: 200 })
  const { sim } = installation
  // Give the nodes different amounts of memory, so that a command chooses the same node every time.
  for (const [index, node] of sim.cluster.nodes.entries()) node.hardware.memory *= 4 - index

  const proxmox = openProxmox(installation)
  await prepareExamples(sim.cluster, proxmox)
  await proxmox.close()
  // Remove the replication jobs, because they're scheduled by time of day and would only run in some trials.
  sim.cluster.nodes[0]!.config.replication!.clear()
  // Remove this certificate, because the health check reports it and every trial would then have to plan the same
  // button.
  delete sim.cluster.nodes[1]!.proxyCertificate
  // Install Ceph's packages up front. That runs in a terminal, and would take longer than the rest of `ceph setup`.
  for (const node of sim.cluster.nodes) installCeph(node)
  for (const server of ['dc1.lab.test', '10.0.0.5'])
    sim.cluster.directories.set(server, { binds: new Map(), users: [], groups: [] })
  return saveSite(installation, more)
}

/** Configures Quorum for the installation's cluster, and saves that cluster as the start of every trial. */
export async function saveSite(installation: TestInstallation, more: object): Promise<Site> {
  const { sim } = installation
  installation.isLab = true
  await settle(sim.cluster)

  const tokens = { read: sim.readToken, act: sim.token, access: sim.accessToken }
  const tls = { ca: join(installation.folder, 'ca.pem') }
  const settings = {
    clusters: [{ name: 'main', endpoints: sim.endpoints, tokens, tls, root: { password: sim.root.password } }],
    roles: [{ role: 'admin', who: ['web:ana', 'web:luis'] }],
    // Destructive commands need no approval. Drills and access changes still do, and the other user gives it.
    approvals: { destroys: 0 },
    watch: { agents: 'off', probes: 'off' },
    ...more,
  }
  const bot = await installation.settingsOf('bot', prefix, settings)
  const worker = await installation.settingsOf('root-worker', prefix, settings)
  return { installation, bot: { ...bot, config: { ...bot.config, chat: {} } }, worker, savedCluster: saveCluster(sim) }
}

type Person = 'web:ana' | 'web:luis'

/** A command that was typed, with the latest state of the card that responds to it. */
export interface Sent {
  line: string
  person: Person
  /** The card's key in the card store. */
  card: string
  message?: Message | undefined
  endedAtMs?: number | undefined
  /**
   * The position of the last answer to this command's question among all answers in the trial, starting at 1. Undefined
   * if no question was answered.
   */
  answerNumber?: number
  /** Identifies the question that was answered. Cleared once the card no longer shows that question. */
  answeredQuestion?: string
  /** What the first confirmed question had chosen for the omitted arguments, such as `node:pve2`. */
  shownDefaults?: string[]
  isCancelled?: boolean
  /** How many more polls the user waits before confirming. */
  ticksToConfirm?: number
  /** The key of the private card in which Quorum would reject the last click. */
  refusalCard?: string
}

export const hasEnded = ({ message }: Sent): boolean =>
  message !== undefined && (message.form !== undefined || !['queued', 'running', 'waiting'].includes(message.state))

export const hasSucceeded = ({ state, form }: Message): boolean => !form && ['ok', 'warning', 'info'].includes(state)

const findAgreeButton = ({ message }: Sent): Action | undefined =>
  message?.actions?.find(({ id }) => id === 'confirm' || id === 'approve')

/**
 * Returns a string that identifies the card's current question. We can't use the card's version, because that also
 * changes with the list of waiting commands.
 */
const identifyQuestion = (sent: Sent): string => JSON.stringify([sent.message?.text, findAgreeButton(sent)])

/** Returns whether the question has been answered, but the card hasn't been updated yet. */
const awaitsReaction = (sent: Sent): boolean => !hasEnded(sent) && sent.answeredQuestion !== undefined

/** Returns whether the card shows a question that nobody has answered. */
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
  /** The time of each watcher poll, on the simulated clock and on the real one. */
  readonly #pollTimes: { labMs: number; realMs: number }[] = []
  #watchedAtSeconds = 0
  #requestCount = 0
  #messageAgeMs = 0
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
    this.#inbox = new Inbox(this.#redis, prefix, recordCrypto, () => Date.now() - this.#messageAgeMs)
    this.#cards = new CardStore(this.#redis, prefix, recordCrypto)
    this.#events = new EventLog({ redis: this.#redis, subscriber, prefix, recordCrypto, cluster: 'main' })
  }

  /** Restores the cluster, calls `play` with a new trial, and cleans up. If `unwatched`, no cluster watcher runs. */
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
    const jobStore = new JobStore(this.#redis, prefix, recordCrypto)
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
      work: new StoredWork(jobStore, await loadCatalogue(), expectations),
      cluster: 'main',
      log: this.#events,
      proxmox,
      pollMs: watchIntervalSeconds * 1000,
      holder: 'trial',
      clock: { now: Date.now, steady: this.#labTime },
      clusterTime: this.#labTime,
      warn: () => {},
    })
    for (let polls = 0; polls < 2; polls++) await this.#advanceClock(watchIntervalSeconds)
  }

  /**
   * Returns the event with `beganAt` converted to real time, which is what jobs' timestamps use. The watcher computes
   * `beganAt` by subtracting a duration from the real time, but here that duration was measured on the much faster
   * simulated clock.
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

  /** Advances the simulated clock, and lets the watcher poll if a poll is due. */
  async #advanceClock(seconds: number): Promise<void> {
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

  /** Sends several commands as one chat message. */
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

  #findPending({ card }: Sent): Promise<PendingOrder | undefined> {
    return new RedisPendingOrders(this.#redis, prefix, this.#site.installation.recordCrypto).find(card)
  }

  /**
   * Returns whether a command whose card says that it is waiting is being resumed, or is about to be because a command
   * that it needed has ended. The bot only notices that at its next poll, so the card lags behind.
   */
  async isResuming(waiting: Sent, all: readonly Sent[]): Promise<boolean> {
    const pending = await this.#findPending(waiting)
    if (!pending || pending.hasBegun) return true
    return all.filter(hasEnded).some(({ card }) => pending.needs?.includes(card))
  }

  async #readDefaults(sent: Sent): Promise<string[]> {
    const pending = await this.#findPending(sent)
    const { defaults = {}, values = {} } = pending?.order ?? {}
    const chosen = Object.entries(defaults).filter(([name, value]) => value !== undefined && !(name in values))
    return chosen.map(([name, value]) => `${name}:${value}`)
  }

  /** Presses Confirm, or has the other user press Approve. */
  async agree(sent: Sent): Promise<void> {
    this.#recordAnswer(sent)
    sent.shownDefaults ??= await this.#readDefaults(sent)
    await this.#press(sent, findAgreeButton(sent)!)
  }

  async cancel(sent: Sent): Promise<void> {
    if (isAsking(sent)) this.#recordAnswer(sent)
    sent.isCancelled = true
    await this.#press(sent, { id: 'cancel' })
  }

  /**
   * Polls the cards of these commands until `isDone` returns true, advancing the simulated clock while a job is
   * running. Throws after `endTimeoutMs`.
   */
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
      if (lines.some(({ message }) => message?.state === 'running' && message.job))
        await this.#advanceClock(tickSeconds)
    }
  }

  /** Confirms or approves every question until all of these commands have finished. Calls `onTick` after each poll. */
  finish(lines: readonly Sent[], onTick?: () => Promise<void>): Promise<void> {
    return this.follow(lines, async () => {
      await this.#answerQuestions(lines)
      await onTick?.()
      return lines.every(hasEnded)
    })
  }

  /**
   * Confirms the open questions. Each user waits for the reaction to one answer before giving the next, so that their
   * answers have a definite order.
   */
  async #answerQuestions(lines: readonly Sent[]): Promise<void> {
    for (const sent of lines.filter(isAsking)) {
      const isBusy = lines.some((other) => other.person === sent.person && awaitsReaction(other))
      if (sent.ticksToConfirm) sent.ticksToConfirm--
      else if (!isBusy) await this.agree(sent)
    }
  }

  /**
   * Waits briefly for a pause in the requests to Proxmox. On a busy machine, simulated minutes could otherwise pass
   * between two requests of a job.
   */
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

  /**
   * Cancels the question if Quorum rejected the click, for example because the other user has deleted the guest. The
   * question would stay open in that case, so we use the rejection as the command's response.
   */
  async #giveUpIfRefused(sent: Sent): Promise<void> {
    const refusal = await this.#cards.get(sent.refusalCard!)
    if (!refusal?.message.error) return

    await this.#press(sent, { id: 'cancel' })
    sent.message = refusal.message
  }

  /** Types a command, confirms its questions, and returns the final message. */
  async ask(line: string): Promise<Message> {
    const sent = await this.type(line)
    await this.finish([sent])
    return sent.message!
  }

  /**
   * Types a command with `at:`, confirms its questions, and calls `beforeDue` while its job waits. Returns the command
   * once it has been scheduled or refused.
   */
  async schedule(line: string, beforeDue: () => Promise<void>, onTick?: (sent: Sent) => void): Promise<Sent> {
    // Hold the job back, so that it can't overtake `beforeDue` on a busy machine.
    const queue = openQueue(jobsQueue, { redis: this.#redis, prefix }, {})
    this.#closers.push(() => queue.close())
    await queue.pause()

    this.#messageAgeMs = scheduledMessageAgeMs
    const sent = await this.type(`${line} at:in 1m`)
    this.#messageAgeMs = 0
    await this.follow([sent], async () => {
      onTick?.(sent)
      await this.#answerQuestions([sent])
      return hasEnded(sent) || (sent.message?.state === 'queued' && sent.message.job !== undefined)
    })

    await beforeDue()
    await queue.resume()
    return sent
  }

  /** Returns the new card on which a scheduled command asks again when it is due, or `undefined` if it hasn't asked. */
  async findDueQuestion({ line, person, card }: Sent): Promise<Sent | undefined> {
    const questionCard = orderCardKey(this.#site.installation.recordCrypto.name([card, 'due']))
    const hasAsked = (await this.#cards.get(questionCard)) !== undefined
    return hasAsked ? { line, person, card: questionCard } : undefined
  }

  /**
   * Advances the clock until tasks, HA and Proxmox's lists have settled. The number of rounds is limited because HA
   * retries a failing migration forever.
   */
  async rest(): Promise<void> {
    let idleSeconds = 0
    for (let rounds = 0; rounds < 60 && idleSeconds < restSeconds; rounds++) {
      await this.#advanceClock(watchIntervalSeconds)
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
