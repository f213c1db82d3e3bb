/**
 * Decides whether a channel accepts commands, and which cluster a command is meant for.
 *
 * One installation can manage several clusters, but users rarely type `cluster:NAME`. So we infer the cluster from
 * where they are writing, and ask if it is ambiguous. Anyone can write to the bot, so replies only mention the
 * clusters in which the user has a role.
 */
import { isDirectMessage, type Speaker } from '../core/direct-messages.ts'
import { UserError } from '../core/errors.ts'
import type { Target } from '../core/message.ts'
import { type Access, any } from '../core/roles.ts'
import type { Conversation } from './alerts.ts'
import type { DispatchServices } from './events.ts'

/** The services needed to check the channel and choose a cluster. */
export interface Addressing extends Pick<DispatchServices, 'alerts' | 'clusterNames'> {
  access: Pick<Access, 'may'>
  channels: Pick<DispatchServices['channels'], 'clusterOf' | 'taken'>
}

/**
 * Returns whether commands are accepted where the user is writing. The web chat and direct messages always accept them,
 * and rely on roles to decide who may run them.
 */
export function takesCommands(speaker: Speaker, { channels }: Pick<Addressing, 'channels'>): boolean {
  const openChannels = channels.taken()
  const { target } = speaker
  return (
    openChannels === undefined || openChannels.includes(target) || target.startsWith('web:') || isDirectMessage(speaker)
  )
}

const platformOf = (target: Target): string => target.split(':')[0]!

/**
 * Throws if the configuration only allows commands in other channels.
 * @throws UserError `wrong-channel`
 */
export function requireOpenChannel(speaker: Speaker, services: Pick<Addressing, 'channels'>): void {
  if (takesCommands(speaker, services)) return

  // A chat platform can only link to its own channels. If it has none that accept commands, list the other platforms.
  const openChannels = services.channels.taken() ?? []
  const linkable = openChannels.filter((channel) => platformOf(channel) === platformOf(speaker.target))
  const suggestions = linkable.length > 0 ? linkable : openChannels.map(platformOf)
  throw new UserError('wrong-channel', { channels: [...new Set(suggestions)].join(', ') })
}

/** Returns the clusters whose names the user may see, which are those where they have a role, if only for a pool. */
export async function knownClusters(
  { identity, target }: Speaker,
  { access, clusterNames }: Pick<Addressing, 'access' | 'clusterNames'>,
): Promise<readonly string[]> {
  const hasRole = await Promise.all(
    clusterNames.map((cluster) => access.may(identity, 'viewer', { cluster, channel: target, pools: any })),
  )
  return clusterNames.filter((_, i) => hasRole[i])
}

/**
 * Returns the cluster that a command is meant for, using the first of these that applies:
 *
 * 1. The cluster that the user specified.
 * 2. The only configured cluster.
 * 3. The cluster of the alert in whose thread the user is writing, or else the channel's cluster.
 * 4. The only cluster that the user may see.
 * 5. In a direct message, the only cluster that the user is being alerted about.
 *
 * Returns `undefined` if the cluster is still ambiguous, or if the user may not see any.
 * @throws UserError `unknown-cluster`
 */
export async function chooseCluster(
  typedName: string | undefined,
  conversation: Conversation,
  services: Addressing,
): Promise<string | undefined> {
  const { alerts, channels, clusterNames } = services
  const known = await knownClusters(conversation, services)
  // In a direct message, a user who may not see any cluster gets none, even if they typed its name.
  const seesNone = known.length === 0 && clusterNames.length > 0
  if (seesNone && isDirectMessage(conversation)) return undefined

  if (typedName !== undefined) {
    if (clusterNames.includes(typedName)) return typedName
    return seesNone ? undefined : findClusterIgnoringCase(typedName, known)
  }
  if (clusterNames.length === 1) return clusterNames[0]

  const inferredCluster = (await alerts?.clusterOfThread(conversation)) ?? channels.clusterOf(conversation.target)
  if (inferredCluster !== undefined) return inferredCluster
  if (known.length === 1) return known[0]
  if (!isDirectMessage(conversation)) return undefined

  const alerting = (await alerts?.clustersAlerting(conversation)) ?? []
  return alerting.length === 1 ? alerting[0] : undefined
}

function findClusterIgnoringCase(typedName: string, known: readonly string[]): string {
  const matches = known.filter((name) => name.toLowerCase() === typedName.toLowerCase())
  if (matches.length === 1) return matches[0]!
  throw new UserError('unknown-cluster', { given: typedName, clusters: known.join(', '), first: known[0] ?? '' })
}

/** Builds the error that asks the user to specify a cluster, for when `chooseCluster` returns `undefined`. */
export async function askForCluster(speaker: Speaker, services: Addressing): Promise<UserError> {
  const known = await knownClusters(speaker, services)
  return new UserError('which-cluster', { clusters: known.join(', '), first: known[0] ?? '' })
}
