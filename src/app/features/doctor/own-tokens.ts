/** Implements the `ownTokens` service, which tells commands which of a cluster's API tokens belong to Quorum itself. */
import type { TokenInspection } from '../../../cluster/access/rights.ts'
import type { Config } from '../../../config.ts'
import type { Services } from '../../../core/services.ts'
import type { RightsReportStore } from '../../../features/doctor/rights-board.ts'

/**
 * Returns a function that lists the IDs of Quorum's tokens on a cluster. The `read` token comes from the configuration.
 * The bot doesn't have the `act` and `access` tokens, so their IDs come from the workers' reports.
 */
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
