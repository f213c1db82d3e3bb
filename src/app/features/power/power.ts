/**
 * Connects `cluster shutdown` and `cluster start` to their record, to the UPS and to the configuration.
 *
 * The record says what a shutdown has stopped, so that the start can bring the same back. The UPS is read from a server
 * of NUT (Network UPS Tools). The configuration can also say where Quorum itself runs, since a shutdown of that node or
 * guest ends Quorum too.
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

  async function readUps(cluster: string): Promise<UpsReading> {
    const reading = await readUpsOf(findCluster(cluster))
    if (reading.state === 'not-configured') return reading

    // Only the monitor follows the UPS, so this reader has witnessed nothing and goes by what is stored.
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

export async function readUpsOf(cluster: Cluster | undefined): Promise<UpsReading> {
  return cluster?.ups ? readNutUps(cluster.ups) : { state: 'not-configured' }
}
