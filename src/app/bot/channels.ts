import type { LookOf } from '../../chat/cards.ts'
import type { Config } from '../../config.ts'
import { withCache } from '../../proxmox/cache.ts'
import { postsOf } from '../cluster-channels.ts'
import type { openViews } from '../clusters.ts'
import { words } from '../runtime.ts'

export type Readers = ReturnType<typeof openViews>

/** Chats give a completion 3 s: lists may be this old, and a slow cluster is waited for no longer than this. */
const completion = { maxAgeMs: 3000, staleAfterMs: 800, now: Date.now }

/** The configured clusters and languages of the channels. */
export function channelsOf(config: Config) {
  const of = (target: string) => config.channels.find(({ post }) => post.includes(target))
  return {
    clusterOf: (target: string) => of(target)?.cluster,
    languageOf: (target: string) => of(target)?.language,
    posts: (cluster: string) => postsOf(config, cluster),
    taken: () => (config.channels.length === 0 ? undefined : config.channels.flatMap(({ post }) => post)),
  }
}

/** The language of a card, or else of its channel. Cards of the lab and of students are marked as simulated. */
export function cardLookOf(config: Config, lab: boolean): LookOf {
  const { languageOf } = channelsOf(config)
  return (card) => {
    const language = card.language ?? languageOf(card.target) ?? 'en'
    return { language, ...(lab || card.student ? { simulated: words[language].say.simulated } : {}) }
  }
}

/** For completion and forms: each answer of a cluster is reused for 3 s. */
export const withCompletionCache = (readers: Readers) =>
  new Map(readers.names.map((name) => [name, withCache(readers.get(name), completion)]))
