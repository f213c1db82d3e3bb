/**
 * Health check that finds Quorum's own Proxmox API tokens that are about to expire.
 *
 * Tokens that have already stopped working are detected separately, by the workers. `summarize` in ../cards.ts adds
 * them to the report with `toTokenFinding`.
 */
import {
  describeTokenFault,
  findTokenExpiry,
  type TokenFault,
  warnBeforeExpirySeconds,
} from '../../../cluster/access/token-faults.ts'
import { type Check, defineFindingKind, type Finding, type FindingKind, finding } from '../check.ts'

/** Its findings hold their full text in both languages, so that they match the separate alert about the token. */
export const failingToken: FindingKind = {
  id: 'token-failing',
  severity: 'critical',
  isPostedElsewhere: true,
  en: { says: '{en}' },
  es: { says: '{es}' },
}
const expiring = defineFindingKind({
  id: 'token-expiring',
  severity: 'warning',
  en: { says: "Quorum's token {token} is valid only until {day}.", advice: 'On a node: `{line}`' },
  es: { says: 'El token {token} de Quorum solo es válido hasta el {day}.', advice: 'En un nodo: `{line}`' },
})

export const toTokenFinding = (fault: TokenFault): Finding =>
  finding(failingToken, fault.kind, { en: describeTokenFault(fault, 'en'), es: describeTokenFault(fault, 'es') })

export const tokens: Check = {
  id: 'tokens',
  title: { en: 'API tokens', es: 'Tokens de API' },
  kinds: [failingToken, expiring],
  async checkCluster({ proxmox, installation, cluster, nowSeconds }) {
    if (!installation) return []

    const [users, ownTokens, { faults }] = await Promise.all([
      proxmox.users(),
      installation.ownTokens(cluster),
      installation.health.tokens(cluster),
    ])

    // Skip tokens that already fail. Also ignore an expiry date that we aren't allowed to read, since that isn't a
    // problem with the cluster and the `doctor` command reports it.
    const workingTokens = ownTokens.all.filter((token) => !faults.some((fault) => fault.token === token))
    return workingTokens.flatMap((token) => {
      const expiry = findTokenExpiry(token, users)
      // `expiry` is `never`, `unknown`, or the date along with the shell command (`line`) that extends it.
      const expiresSoon = typeof expiry === 'object' && expiry.atSeconds - nowSeconds < warnBeforeExpirySeconds
      return expiresSoon ? finding(expiring, token, { token, ...expiry }) : []
    })
  },
}
