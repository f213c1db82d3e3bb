/**
 * Knows where Quorum itself runs. On a small site that is often a guest of the cluster that it watches, and whatever
 * stops that guest or its node also ends the alerts, and any job that is under way.
 *
 * There are two sources. `runsQuorumOn` in quorum.yaml names a node or a guest, and a guest's node is looked up each
 * time, since it may migrate. Addresses show whether the bot or its Redis runs directly on a node, but never a guest.
 */
import type { Guest } from '../../proxmox/port.ts'

export type OwnPlace = { kind: 'guest'; vmid: number } | { kind: 'node'; node: string } | { kind: 'not-stated' }

export type OwnPart = 'bot' | 'redis'

/** The lab has no addresses, because its simulated nodes are all on this machine. */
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
  /** The setting names something that does not exist, is stopped, or is hidden from the token. */
  | { kind: 'unknown'; stated: string; node?: undefined }
  /** It runs outside of the cluster, or in a guest that quorum.yaml does not name. */
  | { kind: 'not-found'; node?: undefined }

export type OwnLocation = BotLocation & { redisNodes: readonly string[] }

/** Unlike `locateQuorum` this waits for no name server, which may be off during a shutdown. */
export function locateBot(
  sources: Pick<OwnPlaceSources, 'findOwnPlace' | 'listOwnAddresses'>,
  cluster: string,
  { members, guests }: ClusterLists,
): BotLocation {
  // An address is a measurement, so it outranks a setting that may be outdated.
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

/** The parts of Quorum that run on a node, directly or in a guest. */
export function listOwnParts(own: OwnLocation, node: string): OwnPart[] {
  const parts: OwnPart[] = []
  if (own.node === node) parts.push('bot')
  if (own.redisNodes.includes(node)) parts.push('redis')
  return parts
}

export const isOwnGuest = (place: OwnPlace, vmid: number): boolean => place.kind === 'guest' && place.vmid === vmid
