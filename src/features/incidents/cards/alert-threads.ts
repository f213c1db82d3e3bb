/**
 * Finds the incident that a conversation is about, so that people need not type its id.
 *
 * An incident is shown as a card in each channel of its cluster, and in direct messages to the people who were paged. A
 * reply below any of these belongs to that incident.
 */

import { vmidOfSid } from '../../../cluster/guests/ha-state.ts'
import { isDirectMessage, type Speaker } from '../../../core/direct-messages.ts'
import type { AlertSubject, Conversation } from '../../../orders/alerts.ts'
import type { DispatchServices } from '../../../orders/events.ts'
import type { Incident, Incidents } from '../incidents.ts'
import type { PageCard } from '../oncall/page-cards.ts'
import { cardKey, parseIncidentId } from './post-incident.ts'

interface Options {
  incidents: Pick<Incidents, 'list' | 'ofCard'>
  pageCards(incident: string): Promise<PageCard[]>
  /** What `thread` is in a line that is typed below this card. Undefined while the card is not posted. */
  threadBelow(card: string): Promise<string | undefined>
  /** The clock of incidents, in milliseconds. */
  now(): number
}

/** A thread is searched among this many of the newest incidents. */
const maxSearched = 200
/** What people do this soon after the end of an incident, such as moving guests back, still belongs to it. */
const aftermathMs = 3600_000

export class AlertThreads {
  readonly #options: Options

  constructor(options: Options) {
    this.#options = options
  }

  /** The incident in whose thread somebody writes: below its card in a channel, or below their own direct message. */
  async incidentOfThread(conversation: Conversation): Promise<Incident | undefined> {
    const { incidents } = this.#options
    const { thread } = conversation
    if (thread === undefined) return undefined
    if (parseIncidentId(thread) !== undefined) return incidents.ofCard(thread)

    // Slack and Discord name a thread by their own id of its first message.
    const newest = await incidents.list({ limit: maxSearched })
    const threads = await Promise.all(newest.map((incident) => this.#listThreads(incident, conversation)))
    return newest.find((_, index) => threads[index]!.includes(thread))
  }

  /** The unresolved incidents about which this account has got a direct message, the newest first. */
  async alerting(speaker: Speaker): Promise<Incident[]> {
    const open = await this.#options.incidents.list({ live: true, limit: maxSearched })
    const pages = await Promise.all(open.map((incident) => this.#listPages(incident, speaker)))
    return open.filter((_, index) => pages[index]!.length > 0)
  }

  /** See `Alerts`. */
  async subjectsAbove(conversation: Conversation, channels: DispatchServices['channels']): Promise<AlertSubject[]> {
    const { incidents, now } = this.#options
    let above: Incident[]
    if (conversation.thread !== undefined) above = [(await this.incidentOfThread(conversation)) ?? []].flat()
    else if (isDirectMessage(conversation)) above = await this.alerting(conversation)
    else {
      const open = await incidents.list({ live: true, limit: maxSearched })
      above = open.filter(({ cluster }) => channels.posts(cluster).includes(conversation.target))
    }

    return above.map(({ cluster, node, affected, problems, openedAt, alertedAt }) => {
      const sids = [
        ...affected.map(({ guest }) => guest),
        ...problems.flatMap(({ key }) => /\b(?:vm|ct):\d+$/.exec(key)?.[0] ?? []),
      ]
      const vmids = [...new Set(sids.map(vmidOfSid))]
      return { cluster, node, vmids, seenAtSeconds: Date.parse(openedAt) / 1000, ageMs: now() - Date.parse(alertedAt) }
    })
  }

  /**
   * The incident that a change in a cluster belongs to: that of its thread, else the newest that the person is being alerted
   * about, else the newest open one, else one that has just ended.
   */
  async incidentOfChange(cluster: string, conversation: Conversation): Promise<Incident | undefined> {
    const { incidents, now } = this.#options
    const threadIncident = await this.incidentOfThread(conversation)
    if (threadIncident?.cluster === cluster) return threadIncident

    const alerting = (await this.alerting(conversation)).find((incident) => incident.cluster === cluster)
    if (alerting) return alerting

    const newest = await incidents.list({ cluster, limit: maxSearched })
    const open = newest.find(({ state }) => state !== 'resolved')
    return open ?? newest.find(({ resolved }) => resolved && now() - Date.parse(resolved.at) < aftermathMs)
  }

  async #listThreads(incident: Incident, speaker: Speaker): Promise<(string | undefined)[]> {
    const cards = await this.#listCardKeys(incident, speaker)
    return Promise.all(cards.map((card) => this.#options.threadBelow(card)))
  }

  /** The keys of the cards that show an incident where somebody writes. */
  async #listCardKeys(incident: Incident, speaker: Speaker): Promise<string[]> {
    const pages = isDirectMessage(speaker) ? await this.#listPages(incident, speaker) : []
    return [cardKey(incident.id, speaker.target), ...pages.map(({ key }) => key)]
  }

  async #listPages({ id }: Incident, speaker: Speaker): Promise<PageCard[]> {
    return (await this.#options.pageCards(id)).filter(({ identity }) => identity === speaker.identity)
  }
}
