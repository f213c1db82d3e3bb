/**
 * Finds the incident that a conversation is about, so that users don't have to type its ID.
 *
 * An incident is shown as a chat message (a card) in each of its cluster's channels, and in direct messages to the
 * users who were paged. A reply below any of these belongs to that incident.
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
  /** Returns the direct messages that show this incident to paged users. */
  pageCards(incident: string): Promise<PageCard[]>
  /** Returns the `thread` value of messages that are typed below this card, or `undefined` if it isn't posted yet. */
  threadBelow(card: string): Promise<string | undefined>
  /** The clock that incidents use, in milliseconds. */
  now(): number
}

/** How many of the newest incidents we search for resolved ones. */
const maxSearched = 200
/** For this long after an incident ends, changes such as moving guests back still belong to it. */
const aftermathMs = 3600_000

export class AlertThreads {
  readonly #options: Options

  constructor(options: Options) {
    this.#options = options
  }

  /** Returns the incident in whose thread the user is writing, either in a channel or in their direct messages. */
  async incidentOfThread(conversation: Conversation): Promise<Incident | undefined> {
    const { incidents } = this.#options
    const { thread } = conversation
    if (thread === undefined) return undefined
    if (parseIncidentId(thread) !== undefined) return incidents.ofCard(thread)

    // Slack and Discord identify a thread by their own ID for its first message, so we have to search for it.
    const newest = await incidents.list({ limit: maxSearched })
    const threads = await Promise.all(newest.map((incident) => this.#listThreads(incident, conversation)))
    return newest.find((_, index) => threads[index]!.includes(thread))
  }

  /** Returns the unresolved incidents about which this account has received a direct message, newest first. */
  async alerting(speaker: Speaker): Promise<Incident[]> {
    const open = await this.#options.incidents.list({ live: true })
    const pages = await Promise.all(open.map((incident) => this.#listPages(incident, speaker)))
    return open.filter((_, index) => pages[index]!.length > 0)
  }

  /**
   * Returns the nodes and guests of the incidents that the user may be replying to. In a thread, that is the thread's
   * incident. Otherwise it is the open incidents that were sent to this user or channel.
   */
  async subjectsAbove(conversation: Conversation, channels: DispatchServices['channels']): Promise<AlertSubject[]> {
    const { incidents, now } = this.#options
    let candidates: Incident[]
    if (conversation.thread !== undefined) candidates = [(await this.incidentOfThread(conversation)) ?? []].flat()
    else if (isDirectMessage(conversation)) candidates = await this.alerting(conversation)
    else {
      const open = await incidents.list({ live: true })
      candidates = open.filter(({ cluster }) => channels.posts(cluster).includes(conversation.target))
    }

    return candidates.map(({ cluster, node, affected, problems, openedAt, alertedAt }) => {
      const sids = [
        ...affected.map(({ guest }) => guest),
        // Problem keys such as `died vm:100` end with a guest's ID.
        ...problems.flatMap(({ key }) => /\b(?:vm|ct):\d+$/.exec(key)?.[0] ?? []),
      ]
      const vmids = [...new Set(sids.map(vmidOfSid))]
      // `seenAtSeconds` identifies these guests if a VMID is reused later. `ageMs` is the time since the last alert.
      return { cluster, node, vmids, seenAtSeconds: Date.parse(openedAt) / 1000, ageMs: now() - Date.parse(alertedAt) }
    })
  }

  /**
   * Returns the incident that a change in a cluster belongs to. In order of preference, that is the thread's incident,
   * the newest one that the user is being alerted about, the newest open one, or one that has recently ended.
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

  /** Returns the keys of the cards that may show the incident in the place where the user is writing. */
  async #listCardKeys(incident: Incident, speaker: Speaker): Promise<string[]> {
    const pages = isDirectMessage(speaker) ? await this.#listPages(incident, speaker) : []
    return [cardKey(incident.id, speaker.target), ...pages.map(({ key }) => key)]
  }

  async #listPages({ id }: Incident, speaker: Speaker): Promise<PageCard[]> {
    return (await this.#options.pageCards(id)).filter(({ identity }) => identity === speaker.identity)
  }
}
