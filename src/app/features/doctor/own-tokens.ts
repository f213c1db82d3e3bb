import type { TokenInspection } from '../../../cluster/access/rights.ts'
import type { Config } from '../../../config.ts'
import type { Services } from '../../../core/services.ts'
import type { RightsReportStore } from '../../../features/doctor/rights-board.ts'

/** Ids of Quorum's own tokens in a cluster. The bot has only the read token; workers report the ids of theirs. */
export function createOwnTokenLister(
  { clusters }: Pick<Config, 'clusters'>,
  board: RightsReportStore,
): Services['ownTokens'] {
  return async (cluster) => {
    const readReportedId = async (holder: 'act' | 'access') =>
      (await board.read<TokenInspection>(cluster, holder))?.token
    const [act, access] = await Promise.all([readReportedId('act'), readReportedId('access')])
    const read = clusters.find(({ name }) => name === cluster)?.tokens.read?.id

    const all = [...new Set([read, act, access].flatMap((token) => token ?? []))]
    return access === undefined ? { all } : { all, access }
  }
}
