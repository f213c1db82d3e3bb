/**
 * Looks up what quorum.yaml says about a chat channel: its cluster, its language, and whether it accepts commands. A
 * channel is identified by a "target" such as `slack:C0123` or `web:general`.
 *
 * This file also provides the cached Proxmox clients for autocompletion.
 */
import type { GetCardStyle } from '../chat/cards.ts'
import type { Config } from '../config.ts'
import { steadyNow } from '../core/time.ts'
import type { DispatchServices } from '../orders/events.ts'
import { withCache } from '../proxmox/cache.ts'
import { listClusterChannels } from './cluster-channels.ts'
import type { openQuorumCheckedReaders } from './clusters.ts'
import { strings } from './runtime.ts'

export type Readers = ReturnType<typeof openQuorumCheckedReaders>

/**
 * Autocompletion must respond within 3 seconds, so it reuses recent lists and only waits briefly for a slow cluster.
 */
export const completionCaching = { maxAgeMs: 3000, staleAfterMs: 800, now: steadyNow }

export function describeChannels(config: Config) {
  const findChannel = (target: string) => config.channels.find(({ post }) => post.includes(target))
  return {
    clusterOf: (target: string) => findChannel(target)?.cluster,
    languageOf: (target: string) => findChannel(target)?.language,
    /** Returns the channels that receive messages about this cluster. */
    posts: (cluster: string) => listClusterChannels(config, cluster),
    /** Returns the channels that accept commands, or `undefined` if none are configured and so all of them do. */
    taken: () => (config.channels.length === 0 ? undefined : config.channels.flatMap(({ post }) => post)),
  }
}

/**
 * Returns a function that decides how to render a card (one of Quorum's chat messages). It uses the card's language, or
 * else the channel's. Cards from the lab and from students' practice clusters are marked as simulated.
 */
export function createCardStyleGetter(config: Config, lab: boolean): GetCardStyle {
  const { languageOf } = describeChannels(config)
  return (card) => {
    const language = card.language ?? languageOf(card.target) ?? 'en'
    const isSimulated = lab || card.student
    return isSimulated ? { language, simulated: strings[language].common.simulated } : { language }
  }
}

/** Returns the services with clients that cache lists for 3 seconds, for use by autocompletion and forms. */
export const withCompletionCache = (services: DispatchServices): DispatchServices => ({
  ...services,
  clusters: services.clusters.decorate((proxmox) => withCache(proxmox, completionCaching)),
})
