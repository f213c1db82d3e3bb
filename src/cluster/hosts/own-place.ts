/**
 * Finds out where Quorum (this bot) itself runs. On a small site, that is often a guest of the very cluster that it
 * watches, so stopping that guest or its node would also stop the alerts and any running job.
 *
 * We have two sources:
 *
 * - The setting `runsQuorumOn` in `quorum.yaml`, which specifies a node or a guest. We look up a guest's node every
 *   time, since it may migrate.
 * - IP addresses, which show whether the bot or its Redis runs directly on a node. They can't identify a guest.
 */
import type { Guest } from '../../proxmox/port.ts'

/** The parsed `runsQuorumOn` setting. */
export type OwnPlace = { kind: 'guest'; vmid: number } | { kind: 'node'; node: string } | { kind: 'not-stated' }

export type OwnPart = 'bot' | 'redis'

/**
 * Provides the setting and the addresses. The simulated lab returns no addresses, as all its nodes are on this machine.
 */
export interface OwnPlaceSources {
  findOwnPlace(cluster: string): OwnPlace
  listOwnAddresses(): readonly string[]
  resolveRedisAddresses(): Promise<readonly string[]>
}

interface ClusterLists {
  members: readonly { name: string; ip?: string | undefined }[]
  guests: readonly Guest[]
}

export type BotLocation =
  | { kind: 'guest'; node: string; guest: Guest }
  | { kind: 'node'; node: string }
  /** The setting (`stated`) refers to something that doesn't exist, is stopped, or is hidden from our API token. */
  | { kind: 'unknown'; stated: string; node?: undefined }
  /** The bot runs outside the cluster, or in a guest that `quorum.yaml` doesn't specify. */
  | { kind: 'not-found'; node?: undefined }

export type OwnLocation = BotLocation & { redisNodes: readonly string[] }

/**
 * Returns where the bot process runs. Unlike `locateQuorum`, it needs no DNS server, which may be off during a
 * shutdown.
 */
export function locateBot(
  sources: Pick<OwnPlaceSources, 'findOwnPlace' | 'listOwnAddresses'>,
  cluster: string,
  { members, guests }: ClusterLists,
): BotLocation {
  // Prefer a matching address, because it's observed now while the setting may be outdated.
  const [node] = listNodesAt(sources.listOwnAddresses(), members)
  if (node !== undefined) return { kind: 'node', node }

  const place = sources.findOwnPlace(cluster)
  if (place.kind === 'not-stated') return { kind: 'not-found' }

  if (place.kind === 'node') {
    const member = members.find(({ name }) => name.toLowerCase() === place.node.toLowerCase())
    return member ? { kind: 'node', node: member.name } : { kind: 'unknown', stated: place.node }
  }

  const guest = guests.find(({ vmid, status }) => vmid === place.vmid && status !== 'stopped')
  return guest ? { kind: 'guest', node: guest.node, guest } : { kind: 'unknown', stated: String(place.vmid) }
}

/** Returns where the bot runs, and which nodes have an address of its Redis server. */
export async function locateQuorum(
  sources: OwnPlaceSources,
  cluster: string,
  lists: ClusterLists,
): Promise<OwnLocation> {
  const redisNodes = listNodesAt(await sources.resolveRedisAddresses(), lists.members)
  return { ...locateBot(sources, cluster, lists), redisNodes }
}

const listNodesAt = (addresses: readonly string[], members: ClusterLists['members']): string[] =>
  members.filter(({ ip }) => ip !== undefined && addresses.includes(ip)).map(({ name }) => name)

/** Returns the parts of Quorum that are known to run on `node`, directly or in a guest. */
export function listOwnParts(own: OwnLocation, node: string): OwnPart[] {
  const parts: OwnPart[] = []
  if (own.node === node) parts.push('bot')
  if (own.redisNodes.includes(node)) parts.push('redis')
  return parts
}

export const isOwnGuest = (place: OwnPlace, vmid: number): boolean => place.kind === 'guest' && place.vmid === vmid
