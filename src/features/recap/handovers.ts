/**
 * Announces a change of the person on call: a recap of the ended shift in each cluster's channels, and a direct message
 * to the person who takes over. During quiet hours nobody is mentioned, and the direct message waits.
 *
 * Every worker compares the schedule with the last shift stored in Redis. The messages go into the outbox first, under
 * keys made from the ended shift, and the new shift is stored last. After a crash in between, the same handover is
 * found again and no message is posted twice.
 */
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
  posts(cluster: string): readonly IncidentChannel[]
  /** A person's accounts, the one for direct messages first. */
  accountsOf(person: string): readonly Identity[]
  renderContextOf(person: string, account: Identity): Promise<RenderContext>
}

const purpose = 'oncall-shift'
/** A shift that has not changed is stored again this often, so that a later worker knows how long none has run. */
const storeIntervalMs = 60_000

/** Call `postIfDue` regularly in every worker. */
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

    // Read the shift before the schedule: a shift that is newer than the schedule would look like a handover back.
    const storedShift = recordCrypto.unwrap<Shift>(purpose, 'current', await redis.get(this.#key))
    const swaps = await oncall.swaps()
    const nowMs = oncall.now()

    const { shift, handover } = followShift(storedShift, nowMs, { plan: oncall.plan, swaps })
    if (!shift) {
      if (storedShift) await redis.del(this.#key)
      return
    }

    const isQuiet = quietUntil(nowMs, oncall.plan) !== undefined
    if (storedShift && handover) {
      const mentioned = isQuiet ? [] : this.#options.accountsOf(handover.to)
      for (const cluster of services.clusterNames) await this.#post(cluster, handover, storedShift, mentioned)
    }

    if (shift.untoldAfter && !isQuiet) {
      await this.#notifyPerson(shift, shift.untoldAfter)
      await this.#store({ ...shift, untoldAfter: undefined })
      return
    }

    const isStored = storedShift?.sinceMs === shift.sinceMs && shift.seenAtMs - storedShift.seenAtMs < storeIntervalMs
    if (!isStored) await this.#store(shift)
  }

  async #store(shift: Shift): Promise<void> {
    const { redis, recordCrypto } = this.#options
    await redis.set(this.#key, recordCrypto.wrap(purpose, 'current', shift))
  }

  async #post(cluster: string, handover: Handover, storedShift: Shift, mentioned: readonly Identity[]): Promise<void> {
    const { outbox, hash } = this.#options.services
    let recap: Recap | undefined

    for (const { target, renderContext } of this.#options.posts(cluster)) {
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

  async #readRecap(cluster: string, { shiftSinceMs }: Handover): Promise<Recap> {
    const { services } = this.#options
    const context = { proxmox: services.clusters.get(cluster), services, cluster }
    const present = await readClusterNow(context)

    const lengthMs = Math.min(services.oncall.now() - shiftSinceMs, maxDays * 86_400_000)
    return buildRecap(await readSources(context, present, present.nowMs - lengthMs))
  }

  /** The message has nothing about a cluster, since the person may have no role in their direct messages. */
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
    await outbox.put({ key, target: account, language, message, order: CardStage.final })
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
