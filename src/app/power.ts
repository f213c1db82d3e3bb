import type { Config } from '../config.ts'
import { readNutUps } from '../features/power/nut/client.ts'
import type { OwnPlace, Power, UpsReading } from '../features/power/power.ts'
import { ShutdownStore } from '../features/power/shutdown-store.ts'
import type { Runtime } from './runtime.ts'

type Cluster = Config['clusters'][number]

/** Connects `cluster shutdown` and `cluster start` to their record, to the UPS and to the configuration. */
export function openPower({ config, queueRedis, prefix, seal }: Runtime): Power {
  const shutdowns = new ShutdownStore(queueRedis, prefix, seal)
  const findCluster = (name: string) => config.clusters.find((cluster) => cluster.name === name)

  return {
    readShutdown: (cluster) => shutdowns.readNewest(cluster),
    saveShutdown: (cluster, record) => shutdowns.save(cluster, record),
    readUps: (cluster) => readUpsOf(findCluster(cluster)),
    findUpsRule: (cluster) => findCluster(cluster)?.ups?.shutdown,
    findOwnPlace: (cluster) => toOwnPlace(findCluster(cluster)?.runsQuorumOn),
  }
}

export async function readUpsOf(cluster: Cluster | undefined): Promise<UpsReading> {
  return cluster?.ups ? readNutUps(cluster.ups) : { state: 'not-configured' }
}

function toOwnPlace(stated: Cluster['runsQuorumOn']): OwnPlace {
  if (stated?.guest !== undefined) return { kind: 'guest', vmid: stated.guest }
  if (stated?.node !== undefined) return { kind: 'node', node: stated.node }
  return { kind: 'not-stated' }
}
