/**
 * Supplies the facts from which `src/cluster/hosts/own-place.ts` works out whether Quorum itself runs on a cluster that
 * it manages (its "own place"): the `runsQuorumOn` setting, and the addresses of this machine and of Redis.
 */
import { lookup } from 'node:dns/promises'
import { networkInterfaces } from 'node:os'
import type { OwnPlace, OwnPlaceSources } from '../../../cluster/hosts/own-place.ts'
import type { Config, Environment } from '../../../config.ts'
import { bestEffort } from '../../../core/observed.ts'
import { type Network, resolveRedisMachine } from '../../../features/doctor/location-checks.ts'

/** Lists this machine's IP addresses and resolves hostnames. A failed lookup returns an empty list. */
export const network: Network = {
  own: () =>
    Object.values(networkInterfaces()).flatMap((all) => (all ?? []).map(({ address }) => address.toLowerCase())),
  resolve: async (host) => {
    const addresses = await bestEffort(lookup(host, { all: true }), 'a machine without an address is shown as unknown')
    return (addresses ?? []).map(({ address }) => address.toLowerCase())
  },
}

/** Returns `{ network }` to spread into an options object, or `{}` when the cluster is simulated. */
export const networkOption = ({ labControl }: Environment): { network?: Network } =>
  labControl === undefined ? { network } : {}

export function openOwnPlaceSources({ clusters }: Config, environment: Environment): OwnPlaceSources {
  const locations = { redis: { at: environment.redis }, ...networkOption(environment) }
  return {
    findOwnPlace: (cluster) => toOwnPlace(clusters.find(({ name }) => name === cluster)?.runsQuorumOn),
    listOwnAddresses: () => locations.network?.own() ?? [],
    resolveRedisAddresses: () => resolveRedisMachine(locations),
  }
}

/** Converts a cluster's `runsQuorumOn` setting, which specifies either a guest or a node. */
export function toOwnPlace(setting: Config['clusters'][number]['runsQuorumOn']): OwnPlace {
  if (setting?.guest !== undefined) return { kind: 'guest', vmid: setting.guest }
  if (setting?.node !== undefined) return { kind: 'node', node: setting.node }
  return { kind: 'not-stated' }
}
