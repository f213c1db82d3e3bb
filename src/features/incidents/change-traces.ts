/**
 * Lets the team see the changes that a user makes from a direct message during an incident.
 *
 * A user who is paged may type `vm start web1` in their private chat with the bot, where nobody else sees it. For each
 * such request (an `Order`), we post a "trace" in the incident's thread in each of the cluster's channels. The trace
 * says who asked for what, and we edit it as the job progresses.
 *
 * A trace's key is derived from the channel and the key of the request's own chat message (its card), so repeating
 * `begin` after a crash doesn't post a duplicate.
 */

import { isOrderCardKey } from '../../core/cards/card-keys.ts'
import { isDirectMessage } from '../../core/direct-messages.ts'
import { defineTexts, interpolate } from '../../core/language.ts'
import type { Message, State, Target } from '../../core/message.ts'
import type { Order } from '../../core/order.ts'
import type { Template } from '../../core/placeholders.ts'
import type { StoredCard } from '../../engine/messaging/card-store.ts'
import type { ThreadNote } from '../../orders/alerts.ts'
import type { DispatchServices } from '../../orders/events.ts'
import { shortTitle } from '../../orders/order-card.ts'
import { describeRequest } from '../../orders/request.ts'
import type { AlertThreads } from './cards/alert-threads.ts'
import { cardKey } from './cards/post-incident.ts'
import type { Incident } from './incidents.ts'

interface Options extends Pick<DispatchServices, 'catalogue' | 'channels' | 'outbox'> {
  threads: Pick<AlertThreads, 'incidentOfChange'>
}

/** How a trace shows each state of the original card. For other states, the card's title already says what happened. */
type Outcomes = Partial<Record<State, Template<'title'>>>

const strings = defineTexts({
  en: {
    title: '{by}, in a direct message: {line}',
    outcomes: {
      waiting: 'Waiting: {title}',
      queued: 'In progress: {title}',
      running: 'In progress: {title}',
      ok: 'Done: {title}',
      failed: 'Failed: {title}',
      refused: 'Not done: {title}',
    },
  },
  es: {
    title: '{by}, por mensaje directo: {line}',
    outcomes: {
      waiting: 'En espera: {title}',
      queued: 'En curso: {title}',
      running: 'En curso: {title}',
      ok: 'Hecho: {title}',
      failed: 'Falló: {title}',
      refused: 'No se hizo: {title}',
    },
  },
})

const traceKey = (card: string, target: Target): string => `trace-${card}.${target.replace(':', '.')}`

/** Posts the traces of a request (`begin`) and keeps them up to date (`follow`). */
export class ChangeTraces {
  readonly #options: Options

  constructor(options: Options) {
    this.#options = options
  }

  /** Posts the traces if the request came from a direct message and its cluster has an incident. Safe to repeat. */
  async begin(order: Order): Promise<void> {
    const { channels, outbox, threads } = this.#options
    const conversation = { identity: order.requester, target: order.target, thread: order.thread }
    if (!isDirectMessage(conversation) || !this.#needsTrace(order)) return

    const incident = await threads.incidentOfChange(order.cluster, conversation)
    if (!incident) return

    const { by, line } = describeRequest(order)
    for (const target of channels.posts(order.cluster).filter((channel) => channel !== order.target)) {
      const language = channels.languageOf(target) ?? 'en'
      const thread = cardKey(incident.id, target)
      const title = interpolate(strings[language].title, { by, line: shortTitle(line) })
      const message: Message = { title, state: 'queued', incident: incident.id }
      const audience = { cluster: order.cluster }
      await outbox.put({ key: traceKey(order.card, target), target, thread, audience, message, language, stage: 0 })
    }
  }

  /**
   * Copies a card's state to its traces, if it has any. Call this for every card that is delivered, because workers
   * update cards too.
   */
  async follow({ key, target, message, version }: StoredCard): Promise<void> {
    const { channels, outbox } = this.#options
    const allChannels = channels.taken() ?? []
    // A request's card that isn't in any of the configured channels must be in a direct message.
    const mayBeOrderInDirectMessage = isOrderCardKey(key) && !allChannels.includes(target)
    if (!mayBeOrderInDirectMessage) return

    for (const channel of new Set(allChannels)) {
      const trace = await outbox.find(traceKey(key, channel))
      if (!trace) continue

      const { language = 'en' } = trace
      const outcomes: Outcomes = strings[language].outcomes
      const template = outcomes[message.state]
      const outcome = template === undefined ? message.title : interpolate(template, { title: message.title })
      const text = [outcome, message.error?.says].filter(Boolean).join('\n')
      const updatedMessage: Message = { ...trace.message, state: message.state, text }
      const place = { key: trace.key, target: channel, thread: trace.thread!, audience: trace.audience }
      // The outbox drops an update with a lower `stage`, so an older version of the card can't overwrite a newer one.
      await outbox.put({ ...place, message: updatedMessage, language, stage: version })
    }
  }

  /** Posts or updates a note in the incident's threads, such as the outcome of a request to an admin. */
  async showNote({ id, cluster }: Incident, { key, stage, write, shownOn }: ThreadNote): Promise<void> {
    const { channels, outbox } = this.#options
    for (const target of channels.posts(cluster)) {
      const thread = cardKey(id, target)
      if (shownOn.some((card) => card.target === target && card.thread === thread)) continue

      const language = channels.languageOf(target) ?? 'en'
      const message: Message = { ...write(language), incident: id }
      await outbox.put({ key: traceKey(key, target), target, thread, audience: { cluster }, message, language, stage })
    }
  }

  /**
   * Returns whether the request is worth tracing. Changes to the incident itself already appear in its thread, and
   * commands that require no role only change personal settings.
   */
  #needsTrace({ path, cluster }: Order): boolean {
    const { role } = this.#options.catalogue.commandAt(path)
    return cluster !== '' && role !== 'anyone' && !path.startsWith('incident ')
  }
}
