/**
 * Finds Quorum's own API tokens that are about to expire. `summarize` adds those that the workers have found not to
 * work.
 */
import {
  describeTokenFault,
  findTokenExpiry,
  type TokenFault,
  warnBeforeExpirySeconds,
} from '../../../cluster/access/token-faults.ts'
import { type Check, defineFindingKind, type Finding, type FindingKind, finding } from '../check.ts'

/** Its findings have their whole text in each language, the same as the message about the token. */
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

    const [users, own, { faults }] = await Promise.all([
      proxmox.users(),
      installation.ownTokens(cluster),
      installation.health.tokens(cluster),
    ])

    // A date that is hidden from the token is no fault of the cluster. `doctor` says that it cannot be read.
    const working = own.all.filter((token) => !faults.some((fault) => fault.token === token))
    return working.flatMap((token) => {
      const expiry = findTokenExpiry(token, users)
      const endsSoon = typeof expiry === 'object' && expiry.atSeconds - nowSeconds < warnBeforeExpirySeconds
      return endsSoon ? finding(expiring, token, { token, ...expiry }) : []
    })
  },
}
