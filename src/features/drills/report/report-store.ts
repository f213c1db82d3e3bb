/**
 * Stores the latest 200 drill reports of each cluster in Redis, and two flags for each running drill. A drill makes a
 * node fail on purpose to test HA.
 *
 * If a drill can't bring its node back, it asks for help in the chat and waits. The flag `drill-asked` records that it
 * has asked. Only then can a user set `drill-seen-to`, which marks the node as handled and ends the wait. Both flags
 * expire after a day.
 */
import type { Identity } from '../../../core/roles.ts'
import type { RecordCrypto } from '../../../engine/store/record-crypto.ts'
import type { Redis } from '../../../engine/store/redis.ts'
import { SealedHash } from '../../../engine/store/sealed-hash.ts'
import type { DrillReport } from './report.ts'

type Flag = 'drill-asked' | 'drill-seen-to'

const reportsPerCluster = 200
const flagTtlSeconds = 24 * 3600

/**
 * Opens the store. All entries are signed, so write access to Redis isn't enough to forge a passed drill or to end one.
 */
export function openReportStore(redis: Redis, prefix: string, recordCrypto: RecordCrypto) {
  const openReports = (cluster: string): SealedHash<DrillReport> => {
    const key = `${prefix}:drills:${cluster}`
    return new SealedHash({ redis, recordCrypto, key, cluster, kind: 'drill-report', purpose: 'drill' })
  }

  const list = async (cluster: string): Promise<DrillReport[]> =>
    (await openReports(cluster).values()).sort((a, b) => b.startedAt - a.startedAt)

  const readFlag = async <T>(flag: Flag, drill: string): Promise<T | undefined> =>
    recordCrypto.unwrap<T>(flag, drill, await redis.get(`${prefix}:${flag}:${drill}`))

  const setFlag = async (flag: Flag, drill: string, value: true | Identity): Promise<void> => {
    await redis.set(`${prefix}:${flag}:${drill}`, recordCrypto.wrap(flag, drill, value), 'EX', flagTtlSeconds)
  }

  return {
    list,
    async saveReport(report: DrillReport): Promise<void> {
      const reports = openReports(report.cluster)
      await reports.set(report.id, report)
      const excess = (await list(report.cluster)).slice(reportsPerCluster)
      await reports.delete(...excess.map(({ id }) => id))
    },

    noteHelpAsked: (drill: string) => setFlag('drill-asked', drill, true),
    handledBy: (drill: string) => readFlag<Identity>('drill-seen-to', drill),
    async markHandled(drill: string, by: Identity): Promise<'marked' | 'not-asked'> {
      if (!(await readFlag<true>('drill-asked', drill))) return 'not-asked'

      await setFlag('drill-seen-to', drill, by)
      return 'marked'
    },
  }
}
