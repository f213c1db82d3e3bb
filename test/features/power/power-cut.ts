/**
 * The power cut scenario, shared by a test, the proof suite and a benchmark. The mains fail, Quorum shuts the cluster
 * down while the UPS is on battery, and it starts the cluster again when power returns.
 *
 * This file provides the simulated cluster and UPS, the bot's configuration, and the checks of the outcome.
 */
import { isDeepStrictEqual } from 'node:util'
import { groupByStartOrder, parseStartup } from '../../../src/cluster/guests/config/startup.ts'
import { parseRedisUrl } from '../../../src/config.ts'
import type { Language } from '../../../src/core/language.ts'
import type { Message } from '../../../src/core/message.ts'
import { connect, type Redis } from '../../../src/engine/store/redis.ts'
import { IncidentStore } from '../../../src/features/incidents/incident-store.ts'
import { ShutdownStore } from '../../../src/features/power/shutdown-store.ts'
import { UpsStore } from '../../../src/features/power/ups/ups-store.ts'
import type { GuestChange } from '../../../src/simulator/model/guests.ts'
import { type RunningUps, startUps } from '../../../src/simulator/ups/nut-server.ts'
import { type TestInstallation, until } from '../../fixtures/test-installation.ts'
import type { Chat } from '../../fixtures/web-chat.ts'
import { type SiteState, TwelveGuests } from './twelve-guests.ts'

/**
 * The rule for automatic shutdown. The runtimes are about a day long, so that the battery doesn't run out on a slow
 * machine or with a fast clock.
 */
const rule = { runtimeLeft: '24h', countdown: '1s', forceAfter: '1h', stableFor: '1s' }
/** The runtime reported on battery. It is below the rule's 24 hours, so it triggers the shutdown. */
const shortRuntimeSeconds = 80_000
const fullRuntimeSeconds = 200_000

interface Settings {
  language?: Language
  poll?: string
  /** The `ups` entry for quorum.yaml, to use instead of the simulated UPS. */
  otherUps?: object
}

/** Deviations that `listFaults` should tolerate. */
interface Allowances {
  /** Allows a node whose guests are off to reset itself. */
  allowsFencing?: boolean
  /** Allows all guests to shut down together instead of in order. */
  allowsHurry?: boolean
}

export class PowerCut {
  readonly site: TwelveGuests
  /** The state of the cluster before the power cut. */
  readonly before: SiteState
  /** The nodes that have powered off, with one entry for each time. */
  readonly stoppedNodes: string[] = []
  readonly #installation: TestInstallation
  readonly #ups: RunningUps
  readonly #redis: Redis
  readonly #prefix: string

  /** Adds twelve guests, a UPS and Ceph to the simulator. Ceph has the flag `noscrub`, as if an admin had set it. */
  static async prepare(installation: TestInstallation, prefix: string): Promise<PowerCut> {
    const { cluster } = installation.sim
    installation.isLab = true
    const site = await TwelveGuests.addTo(cluster, { cephFlag: 'noscrub' })
    return new PowerCut(installation, prefix, site, await startUps(cluster, { fullRuntimeSeconds }))
  }

  private constructor(installation: TestInstallation, prefix: string, site: TwelveGuests, ups: RunningUps) {
    this.#installation = installation
    this.#prefix = prefix
    this.#ups = ups
    this.#redis = connect(parseRedisUrl(installation.redis.url)!, 'queue', () => {})
    this.site = site
    this.before = site.describe()

    installation.sim.cluster.listeners.add(({ kind, node }) => {
      if (kind === 'power' && node.power === 'off') this.stoppedNodes.push(node.name)
    })
  }

  /** Builds the settings for quorum.yaml: the shutdown rule, the channel `general`, and the on-call user ana. */
  buildSettings({ language = 'en', poll = '2s', otherUps }: Settings = {}): object {
    const { sim, folder } = this.#installation
    const tokens = { read: sim.readToken, act: sim.token }
    const ups = otherUps ?? { address: `127.0.0.1:${this.#ups.address.port}`, shutdown: rule }
    return {
      clusters: [{ name: 'main', endpoints: sim.endpoints, tokens, tls: { ca: `${folder}/ca.pem` }, poll, ups }],
      channels: [{ cluster: 'main', post: ['web:general'], language }],
      people: [{ name: 'ana', ids: ['web:ana'], language }],
      roles: [{ role: 'admin', who: ['ana'] }],
      oncall: { rotation: { everyone: ['ana'], handoff: 'mon 09:00' } },
    }
  }

  cutMains = () => this.#ups.change({ mains: 'off', runtimeSeconds: shortRuntimeSeconds })
  restoreMains = () => this.#ups.change({ mains: 'on', runtimeSeconds: fullRuntimeSeconds })

  isClusterOff = (): boolean => this.#installation.sim.cluster.nodes.every(({ power }) => power === 'off')
  readRecord = () => new ShutdownStore(this.#redis, this.#prefix, this.#installation.recordCrypto).readNewest('main')
  readUpsState = () => new UpsStore(this.#redis, this.#prefix, this.#installation.recordCrypto).read('main')

  /** Returns the chat message of the `cluster start` job, or `undefined` until that job has finished. */
  async findLastCard(bot: Chat): Promise<Message | undefined> {
    const cards = (await bot.messages()).filter(({ threadId }) => threadId === undefined).map(({ message }) => message)
    const start = cards.find(({ job, request }) => job !== undefined && request?.line === 'cluster start')
    return start && ['ok', 'warning', 'failed'].includes(start.state) ? start : undefined
  }

  /**
   * Checks the outcome of the scenario and describes each problem. An empty list means that all went well.
   * @param lastCard The result of `findLastCard`.
   */
  async listFaults(
    bot: Chat,
    lastCard: Message,
    { allowsFencing = false, allowsHurry = false }: Allowances = {},
  ): Promise<string[]> {
    const { site, before } = this
    const faults = [
      ...site.listKilled().map((name) => `${name} was killed`),
      ...this.#listOrderFaults({ allowsHurry }),
      ...this.#listCardFaults(lastCard),
      ...(await this.#listIncidents()),
    ]
    if (!allowsFencing) faults.push(...site.resetNodes.map((node) => `${node} was fenced`))

    const after = site.describe()
    if (!isDeepStrictEqual(after, before)) faults.push(`was ${JSON.stringify(before)}, is ${JSON.stringify(after)}`)

    // The on-call user should be paged once. Ignore reminders, which the fast clock triggers but which aren't new
    // pages.
    const pages = await until(async () => {
      const messages = (await bot.messages('ana')).filter(({ id }) => !id.includes('.again'))
      return messages.length > 0 && messages
    }, 'the page to the person on call')
    if (pages.length > 1) faults.push(`the person on call got ${pages.length} messages`)
    return faults
  }

  /**
   * Returns a problem for each incident other than the power cut, which must be exactly one incident. First waits for
   * all expected problems to end, because one that continued would become an incident a minute later.
   */
  async #listIncidents(): Promise<string[]> {
    const store = new IncidentStore(this.#redis, this.#prefix, this.#installation.recordCrypto)
    const isNothingPending = async () => (await store.readPosition('main')).expectedProblems.length === 0
    await until(isNothingPending, 'the end of all expected problems', 90_000)

    const readIncidents = async () => (await store.changed(0, 100)).incidents
    const isPowerCut = ({ kind }: { kind: string }) => kind === 'ups.on-battery'
    const isResolved = async () => (await readIncidents()).filter(isPowerCut).every(({ state }) => state === 'resolved')
    await until(isResolved, 'the power cut to be resolved', 90_000)

    const incidents = await readIncidents()
    const others = incidents.filter((incident) => !isPowerCut(incident))
    const faults = others.map(({ subject, kind }) => `the channel was told of ${kind} (${subject})`)
    const cutCount = incidents.length - others.length
    if (cutCount !== 1) faults.push(`the power cut was ${cutCount} incidents`)
    return faults
  }

  /** Checks that the start succeeded, and that its message shows a downtime for each guest that was shut down. */
  #listCardFaults(card: Message): string[] {
    if (card.state !== 'ok') return [`the start ended as ${JSON.stringify(card)}`]

    const stopped = new Set(this.site.listNames('shut-down'))
    const wereDown = Object.keys(this.before.running).filter((name) => stopped.has(name))
    const rows = (card.table?.rows ?? []).map((row) => JSON.stringify(row))
    const hasDowntime = (name: string) => rows.some((row) => row.includes(name) && /\d (s|min|h)\b/.test(row))
    return wereDown.filter((name) => !hasDowntime(name)).map((name) => `the last card lacks the downtime of ${name}`)
  }

  /**
   * Checks that the guests shut down in reverse start order and started in start order. The second check skips guests
   * with `onboot`: Proxmox starts them when their node boots, so Quorum can't control their order.
   */
  #listOrderFaults({ allowsHurry }: Allowances): string[] {
    const configs = [...this.#installation.sim.cluster.nodes[0]!.config.guests.values()]
    const guests = configs
      .map(({ keys }) => ({
        name: String(keys.name ?? keys.hostname),
        startup: parseStartup(keys.startup?.toString()),
        isOnboot: Number(keys.onboot) === 1,
      }))
      .filter(({ name }) => name in this.before.running)

    const listNames = (groups: { name: string }[][]) => groups.map((group) => group.map(({ name }) => name))
    const stopOrder = allowsHurry ? [] : listNames(groupByStartOrder(guests)).toReversed()
    const startOrder = listNames(groupByStartOrder(guests.filter(({ isOnboot }) => !isOnboot)))
    return [...this.#listDisorder('shut-down', stopOrder), ...this.#listDisorder('started', startOrder)]
  }

  /** Checks that the guests went through `change` group by group. The order within a group doesn't matter. */
  #listDisorder(change: GuestChange, groups: readonly string[][]): string[] {
    const names = this.site.listNames(change).filter((name) => groups.flat().includes(name))
    const groupIndexes = names.map((name) => groups.findIndex((group) => group.includes(name)))
    const isInOrder = groupIndexes.every((place, i) => place >= (groupIndexes[i - 1] ?? 0))
    return isInOrder ? [] : [`${change} out of order: ${names.join(', ')}`]
  }

  async close(): Promise<void> {
    this.#redis.disconnect()
    await this.#ups.close()
  }
}
