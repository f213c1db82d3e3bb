/**
 * Looks up what quorum.yaml says about a chat channel: its cluster, its language, and whether it takes commands.
 *
 * A channel is named by a target such as `slack:C0123` or `web:general`. If no channel is configured, commands are
 * taken everywhere.
 */
import type { GetCardStyle } from '../chat/cards.ts'
import type { Config } from '../config.ts'
import { steadyNow } from '../core/time.ts'
import { withCache } from '../proxmox/cache.ts'
import { listClusterChannels } from './cluster-channels.ts'
import type { openQuorumCheckedReaders } from './clusters.ts'
import { strings } from './runtime.ts'

export type Readers = ReturnType<typeof openQuorumCheckedReaders>

/** A completion must answer within 3 s, so it reuses recent lists and waits only briefly for a slow cluster. */
const completionCaching = { maxAgeMs: 3000, staleAfterMs: 800, now: steadyNow }

export function describeChannels(config: Config) {
  const findChannel = (target: string) => config.channels.find(({ post }) => post.includes(target))
  return {
    clusterOf: (target: string) => findChannel(target)?.cluster,
    languageOf: (target: string) => findChannel(target)?.language,
    posts: (cluster: string) => listClusterChannels(config, cluster),
    taken: () => (config.channels.length === 0 ? undefined : config.channels.flatMap(({ post }) => post)),
  }
}

/** The language of a card, or else of its channel. Cards of the lab and of students are marked as simulated. */
export function createCardStyleGetter(config: Config, lab: boolean): GetCardStyle {
  const { languageOf } = describeChannels(config)
  return (card) => {
    const language = card.language ?? languageOf(card.target) ?? 'en'
    const isSimulated = lab || card.student
    return isSimulated ? { language, simulated: strings[language].common.simulated } : { language }
  }
}

/** For completion and forms: each answer of a cluster is reused for 3 s. */
export const withCompletionCache = (readers: Readers) =>
  new Map(readers.names.map((name) => [name, withCache(readers.get(name), completionCaching)]))
