/**
 * Finds out whether Quorum or its Redis runs on a node of a cluster that it watches, by `runsQuorumOn` and
 * by IP addresses. If that node fails, Quorum fails with it and cannot report the failure.
 */

import { guestTitle } from '../../cluster/guests/guest.ts'
import type { BotLocation } from '../../cluster/hosts/own-place.ts'
import type { RedisAddress } from '../../config/redis-url.ts'
import { type CheckResult, type DoctorTexts, result } from './say.ts'

/** IP addresses of one machine, IPv6 in lower case. */
export type Addresses = readonly string[]

/** How to find out where something runs. */
export interface Network {
  own(): Addresses
  resolve(host: string): Promise<Addresses>
}

export interface Locations {
  redis: { at: RedisAddress | undefined }
  /** Absent in the lab, where the simulated cluster always runs on this machine. */
  network?: Network | undefined
}

export interface ClusterAddresses {
  cluster: string
  nodes: Addresses
  /** Its members could not be read, so only the addresses of its endpoints are known. */
  isPartial?: boolean
  /** Where `runsQuorumOn` puts Quorum in this cluster. */
  stated?: BotLocation
}

async function resolveRedisAddresses({ redis: { at }, network }: Locations): Promise<Addresses> {
  if (!at || at.kind === 'unix' || !network) return []
  const hosts = at.kind === 'tcp' ? [at.host] : at.sentinels.map(({ host }) => host)
  return (await Promise.all(hosts.map((host) => network.resolve(host)))).flat()
}

/** Whether Redis runs on this machine: through a socket, or at a local address. */
export async function isRedisLocal(locations: Locations): Promise<boolean> {
  const { redis, network } = locations
  if (!redis.at || redis.at.kind === 'unix' || !network) return true
  const addresses = await resolveRedisAddresses(locations)
  return addresses.length > 0 && addresses.every((address) => network.own().includes(address))
}

export async function resolveRedisMachine(locations: Locations): Promise<Addresses> {
  if (!locations.network) return []
  return (await isRedisLocal(locations)) ? locations.network.own() : resolveRedisAddresses(locations)
}

export async function locationChecks(
  locations: Locations,
  sites: readonly ClusterAddresses[],
  translate: DoctorTexts,
): Promise<CheckResult[]> {
  const stated = sites.flatMap((site) => checkStatedPlace(site, translate))
  if (!locations.network || sites.length === 0) return stated

  const byAddress = checkLocation(translate('locationBot'), locations.network.own(), sites, translate)
  if (byAddress.verdict === 'pass') byAddress.found = translate('locationUnstated')
  const botChecks = stated.length > 0 && byAddress.verdict !== 'warn' ? stated : [byAddress]
  if (await isRedisLocal(locations)) return botChecks
  return [
    ...botChecks,
    checkLocation(translate('locationRedis'), await resolveRedisAddresses(locations), sites, translate),
  ]
}

function checkStatedPlace({ cluster, stated: own }: ClusterAddresses, translate: DoctorTexts): CheckResult[] {
  if (!own || own.kind === 'not-found') return []

  const what = translate('locationBot')
  if (own.kind === 'unknown')
    return [result('unknown', what, translate('locationUnseen', { stated: own.stated, cluster }))]

  const place = own.kind === 'guest' ? `${guestTitle(own.guest)}, ${own.node}` : own.node
  const found = translate('locationStated', { place, cluster })
  // The owner has chosen this place. Whether anybody notices its failure is for the check of the heartbeat to say.
  return [result('pass', what, found)]
}

/** Warns if Quorum or Redis has the address of a node of a watched cluster. */
function checkLocation(
  what: string,
  addresses: Addresses,
  sites: readonly ClusterAddresses[],
  translate: DoctorTexts,
): CheckResult {
  const sitesWithNodes = sites.filter(({ nodes }) => nodes.length > 0)
  for (const { cluster, nodes } of sitesWithNodes) {
    const address = addresses.find((candidate) => nodes.includes(candidate))
    if (address === undefined) continue
    return result('warn', what, translate('locationWarn', { address, cluster }), translate('locationMove', { cluster }))
  }

  const lacksNodes = sitesWithNodes.length < sites.length || sites.some(({ isPartial }) => isPartial)
  if (lacksNodes || addresses.length === 0) return result('unknown', what, translate('locationUnknown'))
  return result('pass', what, translate('locationPass'))
}
