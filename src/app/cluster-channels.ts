/** Decides which chat channels receive the messages about a cluster, based on `channels` in quorum.yaml. */
import type { Config } from '../config.ts'
import type { Target } from '../core/message.ts'

/**
 * Returns the channels that are assigned to this cluster or to no cluster. Without a `cluster`, returns all channels.
 */
export function listClusterChannels({ channels }: Pick<Config, 'channels'>, cluster: string | undefined): Target[] {
  const matchingChannels = cluster ? channels.filter((channel) => (channel.cluster ?? cluster) === cluster) : channels
  return [...new Set(matchingChannels.flatMap(({ post }) => post))]
}

/** Returns the names of the web chat's channels that always exist: `general` and the configured ones. */
export function listWebChannels(config: Pick<Config, 'channels'>): string[] {
  const targets = listClusterChannels(config, undefined).filter((target) => target.startsWith('web:'))
  return [...new Set(['general', ...targets.map((target) => target.slice('web:'.length))])]
}
