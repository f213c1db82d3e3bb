/**
 * Announces on-call handovers. When Ben takes over from Ana, each cluster's channels get a recap of what happened
 * during Ana's shift, and Ben gets a direct message. During quiet hours the recap mentions nobody, and the direct
 * message is held back until they end.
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
import { quietUntil } from '../incidents/oncall/rotation.ts'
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
  /** Returns a user's chat accounts. The first is the one that receives direct messages. */
  accountsOf(person: string): readonly Identity[]
  renderContextOf(person: string, account: Identity): Promise<RenderContext>
}

const purpose = 'oncall-shift'
/** How often we store an unchanged shift again, so that after downtime a worker knows how long none was running. */
const storeIntervalMs = 60_000

/** Detects and announces handovers. Every worker should call `postIfDue` regularly. */
export class Handovers {
  readonly #options: Options
  readonly #key: string

  constructor(options: Options) {
    this.#options = options
    this.#key = `${options.prefix}:oncall:shift`
  }

  async postIfDue(): Promise<void> {
    const { redis, recordCrypto, services } = this.#options
    const { oncall } = services

    // Read the stored shift before the schedule. If another worker stored a shift that is newer than our copy of the
    // schedule, it would look like a handover back to the previous user.
    const storedShift = recordCrypto.unwrap<Shift>(purpose, 'current', await redis.get(this.#key))
    const swaps = await oncall.swaps()
    const nowMs = oncall.now()

    const { shift, handover } = followShift(storedShift, nowMs, { plan: oncall.plan, swaps })
    // There is no shift if no on-call rotation is configured.
    if (!shift) {
      if (storedShift) await redis.del(this.#key)
      return
    }

    const isQuiet = quietUntil(nowMs, oncall.plan) !== undefined
    if (storedShift && handover) {
      const mentioned = isQuiet ? [] : this.#options.accountsOf(handover.to)
      for (const cluster of services.clusterNames) await this.#postHandover(cluster, handover, storedShift, mentioned)
    }

    // `untoldAfter` holds the previous shift until the new user has been sent their direct message.
    if (shift.untoldAfter && !isQuiet) {
      await this.#notifyPerson(shift, shift.untoldAfter)
      await this.#store({ ...shift, untoldAfter: undefined })
      return
    }

    const isStoredRecently =
      storedShift?.sinceMs === shift.sinceMs && shift.seenAtMs - storedShift.seenAtMs < storeIntervalMs
    if (!isStoredRecently) await this.#store(shift)
  }

  async #store(shift: Shift): Promise<void> {
    const { redis, recordCrypto } = this.#options
    await redis.set(this.#key, recordCrypto.wrap(purpose, 'current', shift))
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
        order: CardStage.final,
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
   * Tells the user that they are now on call. The message contains no cluster details, because the user may not have a
   * role that applies in direct messages.
   */
  async #notifyPerson({ person, sinceMs }: Shift, predecessor: Predecessor): Promise<void> {
    const { outbox, hash } = this.#options.services
    const [account] = this.#options.accountsOf(person)
    if (account === undefined) return

    const context = await this.#options.renderContextOf(person, account)
    const { language } = context
    const { yourTurn, whereToRead } = texts[language].handover
    const title = interpolate(yourTurn, {
      since: timestampMarkup(sinceMs, context),
      from: context.nameOf(predecessor.person),
    })
    const message: Message = { title, state: 'info', text: whereToRead }
    const key = `o-${hash([predecessor.person, predecessor.sinceMs, account])}`
    await outbox.put({ key, target: directTargetOf(account), language, message, order: CardStage.final })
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
