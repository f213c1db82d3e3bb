/**
 * The part of `doctor`, Quorum's self-test, that checks for each chat command whether our API tokens have the Proxmox
 * privileges that it needs. Commands declare their privileges, so we don't have to run them.
 *
 * Proxmox grants a privilege on a path such as `/vms`, so a token can have it everywhere (pass), only on some objects
 * (warning), or nowhere (failure). For example, `vm start` gets a warning if the token may only start VM 100. Each row
 * of the report includes the `pveum` commands that grant what's missing.
 */
import { listLogGrantLines, logPrivilege } from '../../cluster/access/log-access.ts'
import { collectionOf, getPrivilegeCoverage, keepKnownPrivileges } from '../../cluster/access/rights.ts'
import { type Permission, privilegesByPath } from '../../core/permissions.ts'
import type { Catalogue, Entry } from '../../syntax/catalogue.ts'
import { listAllPrivileges, permissionsOf, type TokenKind } from '../../syntax/command-permissions.ts'
import type { TokenReport } from './cluster-checks.ts'
import { grantLines } from './grant.ts'
import { type CheckResult, type DoctorTexts, result } from './say.ts'

const maxListedPaths = 5

export interface TokenReports extends Record<TokenKind, TokenReport> {
  /** Whether a worker that was started with `--root` has reported. */
  root: boolean
  /** The major version of Proxmox VE. */
  major: number
}

/** Returns one row per command, with the shell commands that grant any missing privileges. */
export function commandChecks(catalogue: Catalogue, reports: TokenReports, translate: DoctorTexts): CheckResult[] {
  // Check each command once, even if it's in several groups. For example, `ct start` is the same as `vm start`.
  const entries = catalogue.entries.filter(({ path, file }) => path === file)
  return entries.map((entry) => checkCommand(entry, catalogue, reports, translate))
}

/**
 * Like `commandChecks`, for when the Proxmox version is unknown. Privileges were renamed in Proxmox VE 9, so we check
 * against both 8 and 9, and report `unknown` where the verdicts differ.
 */
export function commandChecksWithoutVersion(
  catalogue: Catalogue,
  reports: Omit<TokenReports, 'major'>,
  translate: DoctorTexts,
): CheckResult[] {
  const older = commandChecks(catalogue, { ...reports, major: 8 }, translate)
  return commandChecks(catalogue, { ...reports, major: 9 }, translate).map((check, i) =>
    check.verdict === older[i]?.verdict ? check : result('unknown', check.what, translate('commandNoVersion')),
  )
}

/** `read` only reads, `act` makes changes, and the optional `access` token manages users and permissions. */
const tokenKinds: readonly TokenKind[] = ['read', 'act', 'access']
const worstFirst = ['fail', 'warn', 'unknown'] as const

/** Combines all of a command's privilege problems into one row, which gets the worst of their verdicts. */
function checkCommand(entry: Entry, catalogue: Catalogue, reports: TokenReports, translate: DoctorTexts): CheckResult {
  const { path: what } = entry
  const permissions = permissionsOf(entry)
  const problems = tokenKinds.flatMap((kind) =>
    findMissingPrivileges(kind, permissions[kind], catalogue, reports, translate),
  )
  if (!reports.root) problems.push(...checkRootOnlyCalls(permissions.act, translate))

  if (problems.length === 0) {
    const privileges = listPrivileges(Object.values(permissions).flat(), reports.major)
    return result('pass', what, privileges ? translate('commandPass', { privileges }) : translate('commandNothing'))
  }

  const verdicts = problems.map(({ verdict }) => verdict)
  const worst = worstFirst.find((verdict) => verdicts.includes(verdict))!
  const next = new Set(problems.flatMap((check) => check.next))
  const combined = result(worst, what, problems.map(({ found }) => found).join('; '), ...next)
  // An inconclusive row also keeps its `causes`, so that the report can summarize many commands in one line.
  return worst === 'unknown' ? { ...combined, causes: problems.flatMap(({ causes = [] }) => causes) } : combined
}

const listPrivileges = (permissions: readonly Permission[], major: number): string =>
  [...new Set(privilegesByPath(permissions, major).flatMap(({ privileges }) => privileges))].sort().join(', ')

const tokenStrings = { read: 'theReading', act: 'theActing', access: 'theAccess' } as const

/**
 * Returns a result for each privilege that the token doesn't have everywhere, or a single `unknown` result if we
 * couldn't fetch its permissions. The results have no `what`, because `checkCommand` merges them.
 */
function findMissingPrivileges(
  kind: TokenKind,
  permissions: readonly Permission[],
  catalogue: Catalogue,
  reports: TokenReports,
  translate: DoctorTexts,
): CheckResult[] {
  const report = reports[kind]
  const names = listPrivileges(permissions, reports.major)
  if (names === '') return []

  // A string means that there is no report on this token, and a report without `permissions` that its request failed.
  if (typeof report === 'string' || !('permissions' in report)) {
    const token = typeof report === 'string' ? translate(tokenStrings[kind]) : report.token
    const isOptionalTokenAbsent = kind === 'access' && typeof report === 'string'
    const cause = isOptionalTokenAbsent ? translate('causeNoAccess') : translate('causeUnreadToken', { token })
    return [{ ...result('unknown', '', translate('commandUnknown', { privileges: names, token })), causes: [cause] }]
  }

  const { token } = report
  return privilegesByPath(permissions, reports.major).flatMap(({ path, privileges }) =>
    // Skip privileges that this Proxmox version doesn't have yet.
    keepKnownPrivileges(privileges, report.roles).flatMap((privilege) => {
      const coverage = getPrivilegeCoverage(report.permissions, path, privilege)
      if (coverage === 'everywhere') return []

      // A missing `Sys.Syslog` is only a warning, because Quorum needs it only to read the nodes' logs.
      if (privilege === logPrivilege) {
        return result('warn', '', translate('logsMissing', { token }), ...listLogGrantLines(token, report.roles))
      }

      // If the token's role has to be created, it should get the privileges of all commands, not just this one.
      const allPrivileges = keepKnownPrivileges(listAllPrivileges(catalogue, kind, reports.major), report.roles)
      const next = grantLines(report, { path, privileges: [privilege] }, kind, allPrivileges)
      if (coverage === 'nowhere') {
        return result('fail', '', translate('commandMissing', { token, privilege, path: collectionOf(path) }), ...next)
      }
      const only = coverage.only.slice(0, maxListedPaths).join(', ')
      return result('warn', '', translate('commandPartly', { token, privilege, only }), ...next)
    }),
  )
}

/** Returns an `unknown` result for each API call that needs root@pam. Used if no root worker has reported. */
const checkRootOnlyCalls = (permissions: readonly Permission[], translate: DoctorTexts): CheckResult[] =>
  permissions.flatMap((permission) => {
    if (!('rootOnly' in permission)) return []
    const found = `${translate('commandRoot', { call: permission.rootOnly })}; ${translate('rootUnknown')}`
    return { ...result('unknown', '', found, 'quorum worker --root'), causes: [translate('causeNoRoot')] }
  })
