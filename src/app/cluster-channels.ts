import type { Config } from '../config.ts'
import type { Target } from '../core/message.ts'

/** The channels for messages about a cluster. What is about no cluster concerns all channels. */
export function listClusterChannels({ channels }: Pick<Config, 'channels'>, cluster: string | undefined): Target[] {
  const concerned = cluster ? channels.filter((channel) => (channel.cluster ?? cluster) === cluster) : channels
  return [...new Set(concerned.flatMap(({ post }) => post))]
}
