/**
 * Checks whether Quorum or its Redis server runs on one of the clusters that it monitors. If so, a failure of that node
 * also takes Quorum down, and it can't report the failure. Part of `doctor`, Quorum's self-test.
 *
 * We use two sources: the `runsQuorumOn` setting, in which the admin specifies the node or guest that hosts Quorum, and
 * a comparison of IP addresses with those of the nodes. The comparison can't detect that Quorum runs inside a guest.
 */

import { guestTitle } from '../../cluster/guests/guest.ts'
import type { BotLocation } from '../../cluster/hosts/own-place.ts'
import type { RedisAddress } from '../../config/redis-url.ts'
import { type CheckResult, type DoctorTexts, result } from './say.ts'

/** A list of IP addresses, with IPv6 addresses in lower case. */
export type Addresses = readonly string[]

/** Looks up the IP addresses of this machine (`own`) and of other hosts (`resolve`). */
export interface Network {
  own(): Addresses
  resolve(host: string): Promise<Addresses>
}

export interface Locations {
  redis: { at: RedisAddress | undefined }
  /** Undefined in the lab (the demo), where the simulated cluster always runs on this machine. */
  network?: Network | undefined
}

export interface ClusterAddresses {
  cluster: string
  nodes: Addresses
  /** Set if the cluster's members couldn't be read, so `nodes` only has the addresses of its API endpoints. */
  isPartial?: boolean
  /** Where Quorum runs in this cluster, according to the `runsQuorumOn` setting. */
  stated?: BotLocation
}

async function resolveRedisAddresses({ redis: { at }, network }: Locations): Promise<Addresses> {
  if (!at || at.kind === 'unix' || !network) return []
  const hosts = at.kind === 'tcp' ? [at.host] : at.sentinels.map(({ host }) => host)
  return (await Promise.all(hosts.map((host) => network.resolve(host)))).flat()
}

/**
 * Returns whether Redis runs on this machine, which means that it uses a Unix socket or has only local addresses. Also
 * returns `true` if no Redis address is set or we can't look up addresses (`network` is undefined).
 */
export async function isRedisLocal(locations: Locations): Promise<boolean> {
  const { redis, network } = locations
  if (!redis.at || redis.at.kind === 'unix' || !network) return true
  const addresses = await resolveRedisAddresses(locations)
  return addresses.length > 0 && addresses.every((address) => network.own().includes(address))
}

/**
 * Returns the IP addresses of the machine that runs Redis, or of its sentinels. The list is empty if they are unknown.
 */
export async function resolveRedisMachine(locations: Locations): Promise<Addresses> {
  if (!locations.network) return []
  return (await isRedisLocal(locations)) ? locations.network.own() : resolveRedisAddresses(locations)
}

/** Reports where Quorum runs, and also where Redis runs if that is a different machine. */
export async function locationChecks(
  locations: Locations,
  clusters: readonly ClusterAddresses[],
  translate: DoctorTexts,
): Promise<CheckResult[]> {
  const resultsFromSetting = clusters.flatMap((cluster) => checkConfiguredLocation(cluster, translate))
  if (!locations.network || clusters.length === 0) return resultsFromSetting

  const resultFromAddress = checkLocation(translate('locationBot'), locations.network.own(), clusters, translate)
  // Quorum could still run in a guest, so use the text that points the admin to `runsQuorumOn`.
  if (resultFromAddress.verdict === 'pass') resultFromAddress.found = translate('locationUnstated')
  // Prefer the `runsQuorumOn` setting, unless the addresses show that Quorum runs directly on a node.
  const botChecks =
    resultsFromSetting.length > 0 && resultFromAddress.verdict !== 'warn' ? resultsFromSetting : [resultFromAddress]
  if (await isRedisLocal(locations)) return botChecks
  return [
    ...botChecks,
    checkLocation(translate('locationRedis'), await resolveRedisAddresses(locations), clusters, translate),
  ]
}

/**
 * Reports the node or guest that `runsQuorumOn` specifies. Returns no result if Quorum isn't located in this cluster.
 */
function checkConfiguredLocation(
  { cluster, stated: location }: ClusterAddresses,
  translate: DoctorTexts,
): CheckResult[] {
  if (!location || location.kind === 'not-found') return []

  const checkName = translate('locationBot')
  if (location.kind === 'unknown')
    return [result('unknown', checkName, translate('locationUnseen', { stated: location.stated, cluster }))]

  const place = location.kind === 'guest' ? `${guestTitle(location.guest)}, ${location.node}` : location.node
  const found = translate('locationStated', { place, cluster })
  // Don't warn, since the admin chose this location. The heartbeat check reports whether an outage would be noticed.
  return [result('pass', checkName, found)]
}

/**
 * Warns if one of the addresses belongs to a node of a monitored cluster. If none does, but some addresses couldn't be
 * determined, the result is `unknown`.
 */
function checkLocation(
  checkName: string,
  addresses: Addresses,
  clusters: readonly ClusterAddresses[],
  translate: DoctorTexts,
): CheckResult {
  const clustersWithNodes = clusters.filter(({ nodes }) => nodes.length > 0)
  for (const { cluster, nodes } of clustersWithNodes) {
    const address = addresses.find((candidate) => nodes.includes(candidate))
    if (address === undefined) continue
    return result(
      'warn',
      checkName,
      translate('locationWarn', { address, cluster }),
      translate('locationMove', { cluster }),
    )
  }

  const areNodesMissing = clustersWithNodes.length < clusters.length || clusters.some(({ isPartial }) => isPartial)
  if (areNodesMissing || addresses.length === 0) return result('unknown', checkName, translate('locationUnknown'))
  return result('pass', checkName, translate('locationPass'))
}
