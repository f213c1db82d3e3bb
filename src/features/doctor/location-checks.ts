/**
 * Finds out whether Quorum or its Redis runs on a node of a cluster that it watches, by comparing IP addresses. If that
 * node fails, Quorum fails with it and cannot report the failure.
 */
import type { RedisAddress } from '../../config/redis-url.ts'
import { type CheckResult, result, type Translate } from './say.ts'

/** IP addresses of one machine, IPv6 in lower case. */
export type Addresses = readonly string[]

/** How to find out where something runs. */
export interface Network {
  /** The addresses of this machine. */
  own(): Addresses
  resolve(host: string): Promise<Addresses>
}

export interface Locations {
  redis: { at: RedisAddress | undefined }
  /** Absent in the lab, where the simulated cluster always runs on this machine. */
  network?: Network | undefined
}

/** A watched cluster with the known addresses of its nodes. */
export interface ClusterAddresses {
  cluster: string
  nodes: Addresses
  /** Its members could not be read, so only the addresses of its endpoints are known. */
  isPartial?: boolean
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

/** Which parts of Quorum run on the machine with these addresses. */
export async function ownServicesAt(locations: Locations, addresses: Addresses): Promise<('bot' | 'redis')[]> {
  if (!locations.network) return []

  const botHost = locations.network.own()
  const redisHost = (await isRedisLocal(locations)) ? botHost : await resolveRedisAddresses(locations)

  const services: ('bot' | 'redis')[] = []
  if (botHost.some((address) => addresses.includes(address))) services.push('bot')
  if (redisHost.some((address) => addresses.includes(address))) services.push('redis')
  return services
}

export async function locationChecks(
  locations: Locations,
  sites: readonly ClusterAddresses[],
  translate: Translate,
): Promise<CheckResult[]> {
  if (!locations.network || sites.length === 0) return []
  const botCheck = checkLocation(translate('locationBot'), locations.network.own(), sites, translate)
  if (await isRedisLocal(locations)) return [botCheck]
  return [botCheck, checkLocation(translate('locationRedis'), await resolveRedisAddresses(locations), sites, translate)]
}

/**
 * Warns if Quorum or Redis runs on a node of a watched cluster. It cannot find out whether they run in a guest of the
 * cluster, which would be as bad.
 */
function checkLocation(
  what: string,
  addresses: Addresses,
  sites: readonly ClusterAddresses[],
  translate: Translate,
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
