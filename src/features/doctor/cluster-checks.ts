/**
 * The part of `doctor`, Quorum's self-test, that checks one Proxmox cluster: its API endpoints and their certificates,
 * its quorum, the nodes' clocks, and our API tokens. Each check builds a row of the report with
 * `result(verdict, what, found, ...next)`, where `next` lists the commands or advice that fix the problem.
 *
 * Quorum trusts an endpoint either through a certificate authority or by a pinned fingerprint. It uses the `read` token
 * for monitoring and planning, and the `act` token for changes. Only worker processes have the `act` token, so its
 * check may rely on what a worker has reported.
 */
import { describeConsoleGrantTo, hasConsolePrivilege } from '../../cluster/access/console.ts'
import { getPrivilegeCoverage, type TokenInspection, type TokenRights } from '../../cluster/access/rights.ts'
import { extendTokenLine, warnBeforeExpirySeconds } from '../../cluster/access/token-faults.ts'
import { describeQdevice } from '../../cluster/hosts/describe-qdevice.ts'
import { readLikelyQdevice } from '../../cluster/hosts/voters.ts'
import { hostOf } from '../../config/address.ts'
import { isUp } from '../../core/evidence/node-liveness.ts'
import type { Language } from '../../core/language.ts'
import { bestEffort } from '../../core/observed.ts'
import { quoteForShell } from '../../core/shell.ts'
import type { CertificateInspection } from '../../proxmox/http/certificate.ts'
import type { ClusterStatus, Proxmox, Version } from '../../proxmox/port.ts'
import { grantLines } from './grant.ts'
import { type CheckResult, type DoctorTexts, result, summarizeError } from './say.ts'

export interface EndpointPorts {
  endpoint: string
  isPinned: boolean
  certificate(): Promise<CertificateInspection>
  /** A client for just this endpoint. Undefined if this process doesn't have the `read` token. */
  proxmox: Proxmox | undefined
  now(): number
  signal: AbortSignal
}

const dayMs = 24 * 60 * 60_000
/**
 * How many days before a certificate expires we start to warn. Proxmox renews its built-in certificate 14 days before
 * expiry, and an ACME one 30 days before. A pinned fingerprint stops matching at the renewal, so we warn about those
 * earlier than either.
 */
const warningDays = { trusted: 14, pinned: 45 }
const builtInIssuer = 'PVE Cluster Manager CA'

/**
 * Checks one API endpoint, in this order: whether it responds, whether we trust its certificate, whether its Proxmox
 * version is supported, and whether the certificate expires soon.
 */
export async function endpointCheck(ports: EndpointPorts, translate: DoctorTexts): Promise<EndpointResult> {
  const { endpoint, isPinned } = ports
  const certificate = await ports.certificate()

  // `silent` means that we got no response. With `isLate`, the endpoint did accept the connection.
  if (certificate.kind === 'silent') {
    if (certificate.isLate) return result('fail', endpoint, translate('endpointLate'), 'systemctl status pveproxy')

    const url = new URL(endpoint)
    const testConnection = `nc -vz ${hostOf(url)} ${url.port || '443'}`
    return {
      ...result('fail', endpoint, translate('endpointSilent', { why: certificate.why }), testConnection),
      isSilent: true,
    }
  }
  if (certificate.kind === 'other-certificate') {
    const message = translate('certificateOther', { got: certificate.got ?? '-' })
    return result('fail', endpoint, message, translate('certificateRead'), translate('certificatePin'))
  }
  if (certificate.kind === 'untrusted') {
    return result(
      'fail',
      endpoint,
      translate('certificateUntrusted', { code: certificate.code }),
      translate('certificateCa'),
    )
  }

  // The certificate is trusted, so check the version. If it expires soon, add that and the renewal steps to the same
  // row.
  const days = Math.floor((certificate.validUntil - ports.now()) / dayMs)
  const check = await checkVersion(ports, translate(isPinned ? 'pinned' : 'byCa', { days }), translate)
  const expiresSoon = days < (isPinned ? warningDays.pinned : warningDays.trusted)
  if (!expiresSoon) return check

  const isBuiltIn = certificate.issuer.includes(builtInIssuer)
  const renewalSteps = [isBuiltIn ? 'pvecm updatecerts --force' : translate('certificateRenew')]
  if (isPinned) renewalSteps.push(translate('certificatePin'))

  const verdict = check.verdict === 'fail' ? 'fail' : 'warn'
  const expiry = days < 0 ? translate('certificateOver') : translate('certificateSoon', { days })
  return result(verdict, endpoint, `${check.found}; ${expiry}`, ...check.next, ...renewalSteps)
}

/** Checks the endpoint's Proxmox version. `certificate` is a description to include in the row. */
async function checkVersion(ports: EndpointPorts, certificate: string, translate: DoctorTexts): Promise<CheckResult> {
  const { endpoint, proxmox, signal } = ports
  const cannotRead = (why: string) => result('unknown', endpoint, translate('versionRead', { certificate, why }))
  if (!proxmox) return cannotRead(translate('noReading'))

  try {
    const [version, status] = await Promise.all([
      proxmox.version({ signal }),
      bestEffort(proxmox.clusterStatus({ signal }), 'it only adds the name of the node'),
    ])
    const name = status?.members.find(({ local }) => local)?.name
    const values = { node: name === undefined ? '' : `${name}: `, version: version.version, certificate }

    if (isOld(version)) return result('fail', endpoint, translate('versionOld', values))
    if (!isTested(version)) return result('warn', endpoint, translate('versionUntried', values))
    return result('pass', endpoint, translate('endpointPass', values))
  } catch (error) {
    return cannotRead(summarizeError(error))
  }
}

/** Returns whether this Proxmox VE version is older than 7.2, the oldest that Quorum supports. */
export const isOld = ({ major, minor }: Version): boolean => major < 7 || (major === 7 && minor < 2)

/** Returns whether Quorum has been tested with this version: 7.2, 8.4 or later, or any 9.x. */
function isTested({ major, minor }: Version): boolean {
  if (major === 7) return minor === 2
  if (major === 8) return minor >= 4
  return major === 9
}

/**
 * Checks that the cluster has quorum, and warns if nodes are offline.
 * @param spares Nodes that are switched off on purpose, and so don't cause a warning.
 */
export function quorumCheck(
  status: ClusterStatus | Error,
  translate: DoctorTexts,
  spares: readonly string[] = [],
): CheckResult {
  const what = translate('quorum')
  if (status instanceof Error) return result('unknown', what, translate('unknown', { why: summarizeError(status) }))

  const { cluster, members } = status
  if (members.length === 0) return result('unknown', what, translate('noNodes'))
  // `cluster` is only missing on a standalone host, which needs no quorum.
  if (!cluster) return result('pass', what, translate('lone'))

  const count = members.length
  const online = members.filter(isUp).length
  if (!cluster.quorate) return result('fail', what, translate('notQuorate', { online, count }), 'pvecm status')
  const message = translate('quorate', { online, count })
  if (spares.length > 0 && online + spares.length === count)
    return result('pass', what, `${message}; ${translate('spares', { nodes: spares.join(', ') })}`)
  return online === count ? result('pass', what, message) : result('warn', what, message, 'pvecm status')
}

/** Returns a row only if a node is missing the QDevice's vote or can't be queried about it. */
export async function qdeviceChecks(
  proxmox: Proxmox,
  nodeCount: number,
  { signal, language }: { signal: AbortSignal; language: Language },
): Promise<CheckResult[]> {
  const qdevice = await bestEffort(readLikelyQdevice(proxmox, nodeCount, { signal }), 'no row claims that it votes')
  const note = describeQdevice(qdevice, language)
  return note ? [result(note.state === 'warning' ? 'warn' : 'unknown', 'QDevice', note.summary, note.text)] : []
}

/** HA and Ceph run into problems if the clocks differ by more than this. Proxmox only reports whole seconds. */
const maxClockDifferenceSeconds = 2

/**
 * Compares the nodes' clocks with each other. We only use the local clock to measure how long the requests took, which
 * is added to the tolerance.
 */
export async function clockCheck(
  proxmox: Proxmox,
  nodes: readonly string[],
  { now, signal }: { now(): number; signal: AbortSignal },
  translate: DoctorTexts,
): Promise<CheckResult> {
  const what = translate('clocks')
  const startedAt = now()

  try {
    const times = await Promise.all(nodes.map(async (node) => ({ node, at: await proxmox.nodeTime(node, { signal }) })))
    const elapsedSeconds = (now() - startedAt) / 1000

    times.sort((a, b) => a.at - b.at)
    const slow = times[0]!
    const fast = times.at(-1)!
    const seconds = fast.at - slow.at
    if (seconds <= maxClockDifferenceSeconds + elapsedSeconds) {
      // Even equal readings can be up to a second apart, so never claim a difference of 0.
      return result('pass', what, translate('clocksPass', { seconds: Math.max(1, seconds) }))
    }

    const values = { seconds, slow: slow.node, fast: fast.node }
    return result('warn', what, translate('clocksWarn', values), translate('clocksFix', values))
  } catch (error) {
    return result('unknown', what, translate('unknown', { why: summarizeError(error) }))
  }
}

/**
 * What we know about an API token. `none` means that this process doesn't have the token, and `nobody` that no process
 * that has it has reported yet.
 */
export type TokenReport = TokenInspection | 'none' | 'nobody'

/** Checks that Proxmox accepts the token, and that it isn't about to expire. */
export function tokenCheck(kind: 'read' | 'act', report: TokenReport, translate: DoctorTexts): CheckResult {
  const what = translate(kind === 'read' ? 'readToken' : 'actToken')
  if (report === 'none') return result('fail', what, translate('tokenNone'), translate('giveSecret'))
  if (report === 'nobody') return result('unknown', what, translate('tokenNobody'), 'quorum worker')

  const { token } = report
  // A report with `permissions` means that the token works. Otherwise Proxmox was unreachable or has rejected it.
  if ('permissions' in report) return checkTokenExpiry(what, report, translate)
  if (report.trouble === 'unreachable') {
    return result('fail', what, translate('tokenUnreachable', { token, raw: report.raw }), translate('tokenRetry'))
  }

  // A token ID has the form `user@realm!name`.
  const [user = '', name = ''] = token.split('!')
  // The `read` token has its own permissions (`privsep` 1), while the `act` token inherits those of its user.
  const createAgain = translate('tokenAnew', { user: quoteForShell(user), name, privsep: kind === 'read' ? 1 : 0 })
  return result('fail', what, translate('tokenRefused', { token }), extendTokenLine(token), createAgain)
}

function checkTokenExpiry(
  what: string,
  { token, expiry = 'unknown', isExpiryLate }: TokenRights,
  translate: DoctorTexts,
): CheckResult {
  if (expiry === 'never') return result('pass', what, translate('tokenPass', { token }))
  if (expiry === 'unknown')
    return result('pass', what, translate(isExpiryLate ? 'tokenDateLate' : 'tokenUndated', { token }))

  const message = translate('tokenUntil', { token, day: new Date(expiry.atSeconds * 1000).toISOString().slice(0, 10) })
  const endsSoon = expiry.atSeconds - Date.now() / 1000 < warnBeforeExpirySeconds
  // `expiry.line` is the shell command that removes the expiry date.
  return endsSoon ? result('warn', what, message, expiry.line) : result('pass', what, message)
}

/** The privileges that a token needs in order to see the whole cluster. */
const auditPrivileges = [
  { path: '/', privilege: 'Sys.Audit' },
  { path: '/nodes/{node}', privilege: 'Sys.Audit' },
  { path: '/vms/{vmid}', privilege: 'VM.Audit' },
  { path: '/storage/{storage}', privilege: 'Datastore.Audit' },
]

/** Returns the audit privileges that the token doesn't have everywhere. */
export const missingAudits = (permissions: TokenRights['permissions']): typeof auditPrivileges =>
  auditPrivileges.filter(({ path, privilege }) => getPrivilegeCoverage(permissions, path, privilege) !== 'everywhere')

/** Like `tokenCheck`, but also checks that the token can see everything. Proxmox silently omits what it can't. */
export function readTokenCheck(report: TokenReport, translate: DoctorTexts): CheckResult {
  const check = tokenCheck('read', report, translate)
  if (!hasKnownRights(report)) return check

  const missing = missingAudits(report.permissions)
  if (missing.length === 0) return check

  const lines = missing.flatMap(({ path, privilege }) =>
    grantLines(report, { path, privileges: [privilege] }, 'read', []),
  )
  const names = missing.map(({ path, privilege }) => `${privilege} ${path}`).join(', ')
  return result('fail', check.what, translate('tokenLow', { token: report.token, missing: names }), ...new Set(lines))
}

/**
 * Checks "screens", the optional feature that needs access to VM consoles. It passes whether it's on or off. We only
 * warn if the `read` token has console access, because the bot is exposed to the chat and must not be able to type into
 * a VM.
 */
export function screenChecks(read: TokenReport, act: TokenReport, translate: DoctorTexts): CheckResult[] {
  const what = translate('screens')

  // Don't warn if one token is used for everything. That's a choice that gives the bot far more than a console.
  const isSharedWithBot = hasKnownRights(read) && hasKnownRights(act) && read.token === act.token
  if (hasKnownRights(read) && !isSharedWithBot && hasConsolePrivilege(read.permissions)) {
    return [result('warn', what, translate('screensOnBot', { token: read.token }), translate('screensOnBotFix'))]
  }

  // Add no row, because the check of the `act` token already explains why its permissions are unknown.
  if (!hasKnownRights(act)) return []

  const { token } = act
  if (hasConsolePrivilege(act.permissions)) return [result('pass', what, translate('screensOn', { token }))]

  // Show how to turn screens on, unless granting that to the shared token would give the bot console access too.
  const lines = isSharedWithBot ? [] : describeConsoleGrantTo(token).split('\n')
  return [result('pass', what, translate('screensOff', { token }), ...lines)]
}

/** Returns whether we were able to fetch the token's permissions. */
const hasKnownRights = (report: TokenReport): report is TokenRights =>
  typeof report !== 'string' && 'permissions' in report

/** Checks that a worker is running with `--root`, which is needed for the API calls that only root@pam may make. */
export function rootCheck({ hasRoot }: { hasRoot: boolean }, translate: DoctorTexts): CheckResult {
  if (hasRoot) return result('pass', 'root@pam', translate('rootPass'))
  return result('unknown', 'root@pam', `${translate('rootUnknown')}. ${translate('rootAsked')}`, 'quorum worker --root')
}

type EndpointResult = CheckResult & { isSilent?: true }

/**
 * Turns the failures of unresponsive endpoints into passes if their nodes are `spares`, i.e. switched off on purpose.
 *
 * We match an endpoint to its node by IP address or host name. Failing that, we assume that it belongs to a spare if
 * there is one endpoint per node and exactly as many are unresponsive as there are spares.
 */
export function excuseSpares(
  endpoints: readonly EndpointResult[],
  members: ClusterStatus['members'],
  spares: readonly string[],
  translate: DoctorTexts,
): CheckResult[] {
  const silentCount = endpoints.filter(({ isSilent }) => isSilent).length
  const areOnlySparesSilent = endpoints.length === members.length && silentCount === spares.length

  return endpoints.map(({ isSilent, ...check }) => {
    if (!isSilent) return check

    const host = hostOf(new URL(check.what))
    const node = members.find(({ name, ip }) => ip === host || name.toLowerCase() === host.split('.')[0])?.name
    const isSpare = node === undefined ? areOnlySparesSilent : spares.includes(node)
    return isSpare ? result('pass', check.what, translate('spares', { nodes: node ?? spares.join(', ') })) : check
  })
}
