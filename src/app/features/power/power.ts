/**
 * Creates the `power` service, which gives `cluster shutdown` and `cluster start` access to three things:
 *
 * - The shutdown record, which lists what a shutdown stopped so that `cluster start` can bring the same things back.
 * - The UPS, which we read from a NUT (Network UPS Tools) server.
 * - Where Quorum itself runs, because shutting down that node or guest stops Quorum too.
 */
import type { Config } from '../../../config.ts'
import { readNutUps } from '../../../features/power/nut/client.ts'
import { judgeReading } from '../../../features/power/nut/judge.ts'
import { UpsObserver } from '../../../features/power/nut/observer.ts'
import type { Power, UpsReading } from '../../../features/power/power.ts'
import { ShutdownStore } from '../../../features/power/shutdown-store.ts'
import { UpsStore } from '../../../features/power/ups/ups-store.ts'
import type { Runtime } from '../../runtime.ts'
import { openOwnPlaceSources } from './own-place.ts'

type Cluster = Config['clusters'][number]

export function openPower({ config, environment, queueRedis, prefix, recordCrypto }: Runtime): Power {
  const shutdowns = new ShutdownStore(queueRedis, prefix, recordCrypto)
  const upsStates = new UpsStore(queueRedis, prefix, recordCrypto)
  const findCluster = (name: string) => config.clusters.find((cluster) => cluster.name === name)
  const findUpsRule = (cluster: string) => findCluster(cluster)?.ups?.shutdown

  /**
   * Reads the UPS and interprets the result using the stored state, for example to presume a status if it doesn't
   * respond.
   */
  async function readUps(cluster: string): Promise<UpsReading> {
    const reading = await readUpsOf(findCluster(cluster))
    if (reading.state === 'not-configured') return reading

    // Only the UPS monitor polls continuously. We have no observations of our own, so pass an empty set and rely on the
    // stored state.
    const state = await upsStates.read(cluster)
    const witnessed = new UpsObserver().recall()
    return judgeReading(state, { reading, witnessed, rule: findUpsRule(cluster), nowMs: Date.now() })
  }

  return {
    readShutdown: (cluster) => shutdowns.readNewest(cluster),
    saveShutdown: (cluster, record) => shutdowns.save(cluster, record),
    readUps,
    readRawUps: (cluster) => readUpsOf(findCluster(cluster)),
    readUpsState: (cluster) => upsStates.read(cluster),
    findUpsRule,
    ...openOwnPlaceSources(config, environment),
  }
}

/** Reads the cluster's UPS from its NUT server, without interpreting the result. */
export async function readUpsOf(cluster: Cluster | undefined): Promise<UpsReading> {
  return cluster?.ups ? readNutUps(cluster.ups) : { state: 'not-configured' }
}
