/**
 * The checks of `doctor` that say, for each of Quorum's commands, whether its API tokens have the Proxmox privileges
 * that it needs.
 *
 * Commands declare their privileges, so nothing is tried out. Proxmox grants a privilege on a path such as `/vms`, so a
 * token can have it everywhere (pass), on some objects only (warning), or nowhere (failure). A result includes the
 * `pveum` commands that grant what is missing.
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
  /** Whether a worker with --root has reported. */
  root: boolean
  /** The major version of Proxmox VE. */
  major: number
}

/** Checks for every command whether the tokens have its privileges, with the lines that add missing ones. */
export function commandChecks(catalogue: Catalogue, reports: TokenReports, translate: DoctorTexts): CheckResult[] {
  const entries = catalogue.entries.filter(({ path, file }) => path === file)
  return entries.map((entry) => checkCommand(entry, catalogue, reports, translate))
}

/** Privileges were renamed in Proxmox VE 9. Without the version, only a verdict that holds before and after stands. */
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

const tokenKinds: readonly TokenKind[] = ['read', 'act', 'access']
const worstFirst = ['fail', 'warn', 'unknown'] as const

function checkCommand(entry: Entry, catalogue: Catalogue, reports: TokenReports, translate: DoctorTexts): CheckResult {
  const { path: what } = entry
  const permissions = permissionsOf(entry, catalogue)
  const missing = tokenKinds.flatMap((kind) =>
    findMissingPrivileges(kind, permissions[kind], catalogue, reports, translate),
  )
  if (!reports.root) missing.push(...checkRootOnlyCalls(permissions.act, translate))

  if (missing.length === 0) {
    const privileges = listPrivileges(Object.values(permissions).flat(), reports.major)
    return result('pass', what, privileges ? translate('commandPass', { privileges }) : translate('commandNothing'))
  }

  const verdicts = missing.map(({ verdict }) => verdict)
  const worst = worstFirst.find((verdict) => verdicts.includes(verdict))!
  const next = new Set(missing.flatMap((check) => check.next))
  const combined = result(worst, what, missing.map(({ found }) => found).join('; '), ...next)
  return worst === 'unknown' ? { ...combined, causes: missing.flatMap(({ causes = [] }) => causes) } : combined
}

const listPrivileges = (permissions: readonly Permission[], major: number): string =>
  [...new Set(privilegesByPath(permissions, major).flatMap(({ privileges }) => privileges))].sort().join(', ')

const tokenStrings = { read: 'theReading', act: 'theActing', access: 'theAccess' } as const

/** A result for each privilege that a token does not have everywhere. */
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

  if (typeof report === 'string' || !('permissions' in report)) {
    const token = typeof report === 'string' ? translate(tokenStrings[kind]) : report.token
    const isOptionalTokenAbsent = kind === 'access' && typeof report === 'string'
    const cause = isOptionalTokenAbsent ? translate('causeNoAccess') : translate('causeUnreadToken', { token })
    return [{ ...result('unknown', '', translate('commandUnknown', { privileges: names, token })), causes: [cause] }]
  }

  const { token } = report
  return privilegesByPath(permissions, reports.major).flatMap(({ path, privileges }) =>
    keepKnownPrivileges(privileges, report.roles).flatMap((privilege) => {
      const reach = getPrivilegeCoverage(report.permissions, path, privilege)
      if (reach === 'everywhere') return []

      // The tokens of earlier releases lack it, and an upgrade must not make an installation fail.
      if (privilege === logPrivilege) {
        return result('warn', '', translate('logsMissing', { token }), ...listLogGrantLines(token, report.roles))
      }

      const allPrivileges = keepKnownPrivileges(listAllPrivileges(catalogue, kind, reports.major), report.roles)
      const next = grantLines(report, { path, privileges: [privilege] }, kind, allPrivileges)
      if (reach === 'nowhere') {
        return result('fail', '', translate('commandMissing', { token, privilege, path: collectionOf(path) }), ...next)
      }
      const only = reach.only.slice(0, maxListedPaths).join(', ')
      return result('warn', '', translate('commandPartly', { token, privilege, only }), ...next)
    }),
  )
}

const checkRootOnlyCalls = (permissions: readonly Permission[], translate: DoctorTexts): CheckResult[] =>
  permissions.flatMap((permission) => {
    if (!('rootOnly' in permission)) return []
    const found = `${translate('commandRoot', { call: permission.rootOnly })}; ${translate('rootUnknown')}`
    return { ...result('unknown', '', found, 'quorum worker --root'), causes: [translate('causeNoRoot')] }
  })
