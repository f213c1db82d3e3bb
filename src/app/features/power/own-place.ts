/** Gives src/cluster/hosts/own-place.ts its sources: the setting `runsQuorumOn`, and the addresses of this machine and of Redis. */
import { lookup } from 'node:dns/promises'
import { networkInterfaces } from 'node:os'
import type { OwnPlace, OwnPlaceSources } from '../../../cluster/hosts/own-place.ts'
import type { Config, Environment } from '../../../config.ts'
import { bestEffort } from '../../../core/observed.ts'
import { type Network, resolveRedisMachine } from '../../../features/doctor/location-checks.ts'

/** This machine, and the names that it can resolve. */
export const network: Network = {
  own: () =>
    Object.values(networkInterfaces()).flatMap((all) => (all ?? []).map(({ address }) => address.toLowerCase())),
  resolve: async (host) => {
    const addresses = await bestEffort(lookup(host, { all: true }), 'a machine without an address is shown as unknown')
    return (addresses ?? []).map(({ address }) => address.toLowerCase())
  },
}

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

export function toOwnPlace(stated: Config['clusters'][number]['runsQuorumOn']): OwnPlace {
  if (stated?.guest !== undefined) return { kind: 'guest', vmid: stated.guest }
  if (stated?.node !== undefined) return { kind: 'node', node: stated.node }
  return { kind: 'not-stated' }
}
