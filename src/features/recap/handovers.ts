import { CardStage } from '../../core/cards/outbox.ts'
import { interpolate } from '../../core/language.ts'
import type { Message } from '../../core/message.ts'
import type { Identity } from '../../core/roles.ts'
import { timestampMarkup } from '../../core/time.ts'
import type { RecordCrypto } from '../../engine/store/record-crypto.ts'
import type { Redis } from '../../engine/store/redis.ts'
import type { DispatchServices } from '../../orders/events.ts'
import { canMention } from '../../orders/notify.ts'
import type { RenderContext } from '../incidents/cards/incident-lines.ts'
import type { Post } from '../incidents/cards/post-incident.ts'
import { quietUntil } from '../incidents/oncall/rotation.ts'
import { buildRecap } from './build-recap.ts'
import { readPresent, readSources } from './read-sources.ts'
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
  posts(cluster: string): readonly Post[]
  /** A person's accounts, the one for direct messages first. */
  accountsOf(person: string): readonly Identity[]
  renderContextOf(person: string, account: Identity): Promise<RenderContext>
}

const purpose = 'oncall-shift'
/** A shift that has not changed is stored again this often, so that a later worker knows how long none has run. */
const storeIntervalMs = 60_000

/**
 * Tells the channels, and the person who takes over, when the person on call changes. Every worker runs it. The keys of the
 * cards are made of the shift that has ended, and the new one is stored after them: nothing is lost or sent twice.
 */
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

    // The shift is read first. With a newer shift than schedule, a handover would seem to be taken back.
    const seen = recordCrypto.unwrap<Shift>(purpose, 'current', await redis.get(this.#key))
    const swaps = await oncall.swaps()
    const nowMs = oncall.now()

    const { shift, handover } = followShift(seen, nowMs, { plan: oncall.plan, swaps })
    if (!shift) {
      if (seen) await redis.del(this.#key)
      return
    }

    const isQuiet = quietUntil(nowMs, oncall.plan) !== undefined
    if (seen && handover) {
      const mentioned = isQuiet ? [] : this.#options.accountsOf(handover.to)
      for (const cluster of services.clusterNames) await this.#post(cluster, handover, seen, mentioned)
    }

    if (shift.untoldAfter && !isQuiet) {
      await this.#tellPerson(shift, shift.untoldAfter)
      await this.#store({ ...shift, untoldAfter: undefined })
      return
    }

    const isStored = seen?.sinceMs === shift.sinceMs && shift.seenAtMs - seen.seenAtMs < storeIntervalMs
    if (!isStored) await this.#store(shift)
  }

  async #store(shift: Shift): Promise<void> {
    const { redis, recordCrypto } = this.#options
    await redis.set(this.#key, recordCrypto.wrap(purpose, 'current', shift))
  }

  async #post(cluster: string, handover: Handover, seen: Shift, mentioned: readonly Identity[]): Promise<void> {
    const { outbox, hash } = this.#options.services
    let recap: Recap | undefined

    for (const { target, renderContext } of this.#options.posts(cluster)) {
      const key = `o-${hash([seen.person, seen.sinceMs, handover.to, cluster, target])}`
      if (await outbox.find(key)) continue

      recap ??= await this.#readRecap(cluster, handover)
      await outbox.put({
        key,
        target,
        cluster,
        language: renderContext.language,
        message: handoverCard(handover, recap, renderContext),
        mentions: mentioned.filter((account) => canMention(account, target)),
        order: CardStage.final,
      })
    }
  }

  async #readRecap(cluster: string, { shiftSinceMs }: Handover): Promise<Recap> {
    const { services } = this.#options
    const context = { proxmox: services.clusters.get(cluster), services, cluster }
    const present = await readPresent(context)

    const lengthMs = Math.min(services.oncall.now() - shiftSinceMs, maxDays * 86_400_000)
    return buildRecap(await readSources(context, present, present.nowMs - lengthMs))
  }

  /** The message has nothing about a cluster, since the person may have no role in their direct messages. */
  async #tellPerson({ person, sinceMs }: Shift, predecessor: Predecessor): Promise<void> {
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
    await outbox.put({ key, target: account, language, message, order: CardStage.final })
  }
}

function handoverCard({ from, to, atMs }: Handover, recap: Recap, context: RenderContext): Message {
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
