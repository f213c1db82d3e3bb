/**
 * Announces on-call handovers. When Ben takes over from Ana, each cluster's channels get a recap of what happened
 * during Ana's shift, and Ben gets a direct message. During quiet hours the recap mentions nobody, and the direct
 * message is held back until they end.
 *
 * Each cluster has its own shifts, because someone whose role doesn't cover a cluster is never on call for it.
 *
 * Every worker compares the on-call schedule with the last shift stored in Redis. We first put the messages into the
 * outbox (the delivery queue), under keys derived from the finished shift, and store the new shift last. After a crash
 * in between, the same handover is detected again and the keys prevent duplicate messages.
 */

import { CardStage } from '../../core/cards/outbox.ts'
import { directTargetOf } from '../../core/direct-messages.ts'
import { interpolate } from '../../core/language.ts'
import type { Message } from '../../core/message.ts'
import type { ProxmoxPort } from '../../core/ports.ts'
import type { Identity } from '../../core/roles.ts'
import { timestampMarkup } from '../../core/time.ts'
import type { RecordCrypto } from '../../engine/store/record-crypto.ts'
import type { Redis } from '../../engine/store/redis.ts'
import type { DispatchServices } from '../../orders/events.ts'
import { canMention } from '../../orders/notify.ts'
import type { RenderContext } from '../incidents/cards/incident-lines.ts'
import type { IncidentChannel } from '../incidents/cards/post-incident.ts'
import { listResponders } from '../incidents/oncall/responders.ts'
import { listEscalationOrder, quietUntil } from '../incidents/oncall/rotation.ts'
import { buildRecap } from './build-recap.ts'
import { readClusterNow, readSources } from './read-sources.ts'
import type { Recap } from './recap.ts'
import { recapCard, sumUp } from './recap-card.ts'
import { describeTimeWithin } from './sentences.ts'
import { followShift, type Handover, type Predecessor, type Shift } from './shifts.ts'
import { maxDays } from './since.ts'
import { texts } from './texts.ts'

interface Options {
  redis: Pick<Redis, 'get' | 'set' | 'del'>
  prefix: string
  recordCrypto: RecordCrypto
  services: DispatchServices
  clusters: { get(cluster: string): ProxmoxPort }
  /** Returns the chat channels in which this cluster's handovers are posted. */
  posts(cluster: string): readonly IncidentChannel[]
  renderContextOf(person: string, account: Identity): Promise<RenderContext>
}

/** A cluster's new shift, about which its user has yet to get a direct message at `account`. */
interface UntoldShift {
  cluster: string
  shift: Shift
  predecessor: Predecessor
  account: Identity | undefined
}

const purpose = 'oncall-shift'
/** How often we store an unchanged shift again, so that after downtime a worker knows how long none was running. */
const storeIntervalMs = 60_000

/** Detects and announces handovers. Every worker should call `postIfDue` regularly. */
export class Handovers {
  readonly #options: Options

  constructor(options: Options) {
    this.#options = options
  }

  async postIfDue(): Promise<void> {
    const { redis, services } = this.#options
    const { oncall, clusterNames } = services

    // Read the stored shifts before the schedule. If another worker stored a shift that is newer than our copy of the
    // schedule, it would look like a handover back to the previous user.
    const storedShifts = await Promise.all(clusterNames.map((cluster) => this.#read(cluster)))
    const swaps = await oncall.swaps()
    const nowMs = oncall.now()
    const order = listEscalationOrder(nowMs, oncall.plan, swaps)
    const isQuiet = quietUntil(nowMs, oncall.plan) !== undefined

    const untoldShifts: UntoldShift[] = []
    for (const [i, cluster] of clusterNames.entries()) {
      const storedShift = storedShifts[i]
      const responders = await listResponders(order, cluster, services)
      const schedule = { plan: oncall.plan, swaps, responders: responders.map(({ person }) => person) }
      const { shift, handover } = followShift(storedShift, nowMs, schedule)
      // There is no shift if no on-call rotation is configured, or if nobody can respond.
      if (!shift) {
        if (storedShift) await redis.del(this.#keyOf(cluster))
        continue
      }

      const accounts = responders.find(({ person }) => person === shift.person)?.accounts ?? []
      if (storedShift && handover) await this.#postHandover(cluster, handover, storedShift, isQuiet ? [] : accounts)

      const isStoredRecently =
        storedShift?.sinceMs === shift.sinceMs && shift.seenAtMs - storedShift.seenAtMs < storeIntervalMs
      // `untoldAfter` holds the previous shift until the new user has been sent their direct message.
      const predecessor = isQuiet ? undefined : shift.untoldAfter
      if (predecessor) untoldShifts.push({ cluster, shift, predecessor, account: accounts[0] })
      else if (!isStoredRecently) await this.#store(cluster, shift)
    }

    for (const untold of untoldShifts) await this.#notifyPerson(untold, untoldShifts)
    for (const { cluster, shift } of untoldShifts) await this.#store(cluster, { ...shift, untoldAfter: undefined })
  }

  #keyOf(cluster: string): string {
    return `${this.#options.prefix}:oncall:shift:${cluster}`
  }

  async #read(cluster: string): Promise<Shift | undefined> {
    const { redis, recordCrypto } = this.#options
    return recordCrypto.unwrap<Shift>(purpose, cluster, await redis.get(this.#keyOf(cluster)))
  }

  async #store(cluster: string, shift: Shift): Promise<void> {
    const { redis, recordCrypto } = this.#options
    await redis.set(this.#keyOf(cluster), recordCrypto.wrap(purpose, cluster, shift))
  }

  /** Posts the handover in each of the cluster's channels that doesn't have it yet. */
  async #postHandover(
    cluster: string,
    handover: Handover,
    storedShift: Shift,
    mentioned: readonly Identity[],
  ): Promise<void> {
    const { outbox, hash } = this.#options.services
    let recap: Recap | undefined

    for (const { target, renderContext } of this.#options.posts(cluster)) {
      // The key is the same in every worker, so the handover is posted only once in each channel.
      const key = `o-${hash([storedShift.person, storedShift.sinceMs, handover.to, cluster, target])}`
      if (await outbox.find(key)) continue

      recap ??= await this.#readRecap(cluster, handover)
      await outbox.put({
        key,
        target,
        cluster,
        language: renderContext.language,
        message: buildHandoverCard(handover, recap, renderContext),
        mentions: mentioned.filter((account) => canMention(account, target)),
        stage: CardStage.final,
      })
    }
  }

  /** Builds the recap of the finished shift, going back at most `maxDays`. */
  async #readRecap(cluster: string, { shiftSinceMs }: Handover): Promise<Recap> {
    const { services, clusters } = this.#options
    const context = { proxmox: clusters.get(cluster), services, cluster }
    const clusterNow = await readClusterNow(context)

    const lengthMs = Math.min(services.oncall.now() - shiftSinceMs, maxDays * 86_400_000)
    return buildRecap(await readSources(context, clusterNow, clusterNow.nowMs - lengthMs))
  }

  /**
   * Tells the user that they are now on call, and for which clusters unless it is for all of them. Clusters with the
   * same handover share one message.
   */
  async #notifyPerson(untold: UntoldShift, allUntold: readonly UntoldShift[]): Promise<void> {
    const { outbox, hash, clusterNames } = this.#options.services
    const { shift, predecessor, account } = untold
    const { person, sinceMs } = shift
    const sameHandover = allUntold.filter(
      (other) => other.account === account && other.predecessor.person === predecessor.person,
    )
    if (account === undefined || untold !== sameHandover[0]) return

    const context = await this.#options.renderContextOf(person, account)
    const { language } = context
    const { yourTurn, yourClusters, whereToRead } = texts[language].handover
    const title = interpolate(yourTurn, {
      since: timestampMarkup(sinceMs, context),
      from: context.nameOf(predecessor.person),
    })
    const message: Message = { title, state: 'info', text: whereToRead }
    if (sameHandover.length < clusterNames.length) {
      message.fields = [{ name: yourClusters, value: sameHandover.map(({ cluster }) => cluster).join(', ') }]
    }

    const key = `o-${hash([predecessor.person, predecessor.sinceMs, account])}`
    await outbox.put({ key, target: directTargetOf(account), language, message, stage: CardStage.final })
  }
}

function buildHandoverCard({ from, to, atMs }: Handover, recap: Recap, context: RenderContext): Message {
  const { title, shift } = texts[context.language].handover
  const names = { from: context.nameOf(from), to: context.nameOf(to) }

  const opening = interpolate(shift, {
    ...names,
    when: describeTimeWithin(atMs, recap, context),
    cluster: recap.cluster,
    since: timestampMarkup(recap.sinceMs, context),
    verdict: sumUp(recap, context),
  })
  return { ...recapCard(recap, context, { opening }), title: interpolate(title, names) }
}
