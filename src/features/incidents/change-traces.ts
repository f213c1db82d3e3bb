/**
 * Shows colleagues what somebody changes from a direct message during an incident.
 *
 * A person who is paged may type `vm start web1` in their private chat with the bot, where nobody else sees it. Each
 * such order gets a trace: a message in the incident's thread, in every channel of the cluster, that says who asked for
 * what and is edited as the job goes on. A trace's key is made from the order's card and the channel, so repeating
 * `begin` after a crash posts no second one.
 */

import { isOrderCardKey } from '../../core/cards/card-keys.ts'
import { isDirectMessage } from '../../core/direct-messages.ts'
import { defineTexts, interpolate } from '../../core/language.ts'
import type { Message, State, Target } from '../../core/message.ts'
import type { Order } from '../../core/order.ts'
import type { Template } from '../../core/placeholders.ts'
import type { StoredCard } from '../../engine/messaging/outbox.ts'
import type { DispatchServices } from '../../orders/events.ts'
import { shortTitle } from '../../orders/order-card.ts'
import { describeRequest } from '../../orders/request.ts'
import type { AlertThreads } from './cards/alert-threads.ts'
import { cardKey } from './cards/post-incident.ts'

interface Options extends Pick<DispatchServices, 'catalogue' | 'channels' | 'outbox'> {
  threads: Pick<AlertThreads, 'incidentOfChange'>
}

/** The title of a card in any other state tells the outcome by itself. */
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

/** `begin` posts the traces of an order, and `follow` keeps them up to date. */
export class ChangeTraces {
  readonly #options: Options

  constructor(options: Options) {
    this.#options = options
  }

  /** Posts the trace of an order, if it comes from a direct message and its cluster has an incident. Can be repeated. */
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
      const message: Message = { title, state: 'queued', thread, incident: incident.id }
      await outbox.put({ key: traceKey(order.card, target), target, thread, message, language, order: 0 })
    }
  }

  /** Shows the state of a card in its traces. Call it for each card that is delivered, since workers write cards too. */
  async follow({ key, target, message, version }: StoredCard): Promise<void> {
    const { channels, outbox } = this.#options
    const allChannels = channels.taken() ?? []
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
      const thread = trace.thread!
      await outbox.put({ key: trace.key, target: channel, thread, message: updatedMessage, language, order: version })
    }
  }

  /**
   * Changes to the incident itself are in its thread anyway, and commands that need no role change only personal
   * settings.
   */
  #needsTrace({ path, cluster }: Order): boolean {
    const { role } = this.#options.catalogue.commandAt(path)
    return cluster !== '' && role !== 'anyone' && !path.startsWith('incident ')
  }
}
