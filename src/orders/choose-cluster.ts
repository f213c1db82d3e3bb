/**
 * Decides whether a channel takes commands, and which cluster a line means.
 *
 * One installation can manage several clusters, but people rarely type `cluster:NAME`. So the cluster is inferred from
 * where they write, and they are asked if that leaves a doubt. Anybody can send the bot a direct message, so there an
 * answer names only the clusters in which the person has a role.
 */
import { isDirectMessage, type Speaker } from '../core/direct-messages.ts'
import { UserError } from '../core/errors.ts'
import type { Target } from '../core/message.ts'
import type { Access } from '../core/roles.ts'
import type { Conversation } from './alerts.ts'
import type { DispatchServices } from './events.ts'

export interface Addressing extends Pick<DispatchServices, 'alerts' | 'clusterNames'> {
  access: Pick<Access, 'roleOf' | 'poolsOf'>
  channels: Pick<DispatchServices['channels'], 'clusterOf' | 'taken'>
}

/** The web chat and direct messages always take commands. Roles decide there who may run them. */
export function takesCommands(speaker: Speaker, { channels }: Pick<Addressing, 'channels'>): boolean {
  const openChannels = channels.taken()
  const { target } = speaker
  return (
    openChannels === undefined || openChannels.includes(target) || target.startsWith('web:') || isDirectMessage(speaker)
  )
}

const platformOf = (target: Target): string => target.split(':')[0]!

/** @throws UserError `wrong-channel` where the configuration takes commands in other channels only */
export function requireOpenChannel(speaker: Speaker, services: Pick<Addressing, 'channels'>): void {
  if (takesCommands(speaker, services)) return

  // A chat can link only its own channels, so those of another chat are given by the name of that chat.
  const openChannels = services.channels.taken() ?? []
  const linkable = openChannels.filter((channel) => platformOf(channel) === platformOf(speaker.target))
  const named = linkable.length > 0 ? linkable : openChannels.map(platformOf)
  throw new UserError('wrong-channel', { channels: [...new Set(named)].join(', ') })
}

/** The clusters whose names somebody may learn. Anybody can write a direct message, so there it takes a role. */
export async function knownClusters(
  speaker: Speaker,
  { access, clusterNames }: Pick<Addressing, 'access' | 'clusterNames'>,
): Promise<readonly string[]> {
  if (!isDirectMessage(speaker)) return clusterNames

  const known: string[] = []
  for (const cluster of clusterNames) {
    const scope = { cluster, channel: speaker.target }
    const role = await access.roleOf(speaker.identity, scope)
    const pools = await access.poolsOf(speaker.identity, scope, 'viewer')
    if (role !== undefined || pools.length > 0) known.push(cluster)
  }
  return known
}

/**
 * The cluster that a line means: the one that was typed, else that of the alert in whose thread it stands, else the channel's,
 * else the only one. In a direct message it is also the only one that the person is being alerted about. No cluster is chosen if
 * that leaves several, or if the person may know of none.
 * @throws UserError `unknown-cluster`
 */
export async function chooseCluster(
  named: string | undefined,
  conversation: Conversation,
  services: Addressing,
): Promise<string | undefined> {
  const { alerts, channels, clusterNames } = services
  const known = await knownClusters(conversation, services)
  if (known.length === 0 && clusterNames.length > 0) return undefined

  if (named !== undefined) return clusterNames.includes(named) ? named : findClusterInAnyCase(named, known)
  if (clusterNames.length === 1) return clusterNames[0]

  const inferredCluster = (await alerts?.clusterOfThread(conversation)) ?? channels.clusterOf(conversation.target)
  if (inferredCluster !== undefined || !isDirectMessage(conversation)) return inferredCluster
  if (known.length === 1) return known[0]

  const alerting = (await alerts?.clustersAlerting(conversation)) ?? []
  return alerting.length === 1 ? alerting[0] : undefined
}

function findClusterInAnyCase(named: string, known: readonly string[]): string {
  const matches = known.filter((name) => name.toLowerCase() === named.toLowerCase())
  if (matches.length === 1) return matches[0]!
  throw new UserError('unknown-cluster', { given: named, clusters: known.join(', '), first: known[0] ?? '' })
}

/** The answer to a line that needs a cluster where `chooseCluster` has found none. */
export async function askForCluster(speaker: Speaker, services: Addressing): Promise<UserError> {
  const known = await knownClusters(speaker, services)
  return new UserError('which-cluster', { clusters: known.join(', '), first: known[0] ?? '' })
}
