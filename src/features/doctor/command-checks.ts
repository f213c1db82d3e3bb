import { listLogGrantLines, logPrivilege } from '../../cluster/access/log-access.ts'
import { collectionOf, held, keepKnownPrivileges } from '../../cluster/access/rights.ts'
import { type Permission, privilegesByPath } from '../../core/permissions.ts'
import type { Catalogue, Entry } from '../../syntax/catalogue.ts'
import { listAllPrivileges, permissionsOf, type TokenKind } from '../../syntax/command-permissions.ts'
import type { TokenReport } from './cluster-checks.ts'
import { grantLines } from './grant.ts'
import { type Found, result, type Translate } from './say.ts'

export interface TokenReports extends Record<TokenKind, TokenReport> {
  /** Whether a worker with --root has reported. */
  root: boolean
  /** The major version of Proxmox VE. */
  major: number
}

/** Checks for every command whether the tokens have its privileges, with the lines that add missing ones. */
export function commandChecks(catalogue: Catalogue, looks: TokenReports, translate: Translate): Found[] {
  const entries = catalogue.entries.filter(({ path, file }) => path === file)
  return entries.map((entry) => commandCheck(entry, catalogue, looks, translate))
}

/** Privileges were renamed in Proxmox VE 9. Without the version, only a verdict that holds before and after stands. */
export function commandChecksWithoutVersion(
  catalogue: Catalogue,
  looks: Omit<TokenReports, 'major'>,
  translate: Translate,
): Found[] {
  const older = commandChecks(catalogue, { ...looks, major: 8 }, translate)
  return commandChecks(catalogue, { ...looks, major: 9 }, translate).map((check, i) =>
    check.verdict === older[i]?.verdict ? check : result('unknown', check.what, translate('commandNoVersion')),
  )
}

const tokenKinds: readonly TokenKind[] = ['read', 'act', 'access']
const worstFirst = ['fail', 'warn', 'unknown'] as const

function commandCheck(entry: Entry, catalogue: Catalogue, looks: TokenReports, translate: Translate): Found {
  const { path: what } = entry
  const permissions = permissionsOf(entry, catalogue)
  const missing = tokenKinds.flatMap((kind) => missingPrivileges(kind, permissions[kind], catalogue, looks, translate))
  if (!looks.root) missing.push(...rootCalls(permissions.act, translate))

  if (missing.length === 0) {
    const privileges = listPrivileges(Object.values(permissions).flat(), looks.major)
    return result('pass', what, privileges ? translate('commandPass', { privileges }) : translate('commandNothing'))
  }

  const verdicts = missing.map(({ verdict }) => verdict)
  const worst = worstFirst.find((verdict) => verdicts.includes(verdict))!
  const next = new Set(missing.flatMap((check) => check.next))
  return result(worst, what, missing.map(({ found }) => found).join('; '), ...next)
}

const listPrivileges = (permissions: readonly Permission[], major: number): string =>
  [...new Set(privilegesByPath(permissions, major).flatMap(({ privileges }) => privileges))].sort().join(', ')

const tokenStrings = { read: 'theReading', act: 'theActing', access: 'theAccess' } as const

/** A result for each privilege that a token does not have everywhere. */
function missingPrivileges(
  kind: TokenKind,
  permissions: readonly Permission[],
  catalogue: Catalogue,
  looks: TokenReports,
  translate: Translate,
): Found[] {
  const look = looks[kind]
  const names = listPrivileges(permissions, looks.major)
  if (names === '') return []

  if (typeof look === 'string' || !('permissions' in look)) {
    const token = typeof look === 'string' ? translate(tokenStrings[kind]) : look.token
    return [result('unknown', '', translate('commandUnknown', { privileges: names, token }))]
  }

  const { token } = look
  return privilegesByPath(permissions, looks.major).flatMap(({ path, privileges }) =>
    keepKnownPrivileges(privileges, look.roles).flatMap((privilege) => {
      const reach = held(look.permissions, path, privilege)
      if (reach === 'everywhere') return []

      // The tokens of earlier releases lack it, and an upgrade must not make an installation fail.
      if (privilege === logPrivilege) {
        return result('warn', '', translate('logsMissing', { token }), ...listLogGrantLines(token, look.roles))
      }

      const all = keepKnownPrivileges(listAllPrivileges(catalogue, kind, looks.major), look.roles)
      const next = grantLines(look, { path, privileges: [privilege] }, kind, all)
      if (reach === 'nowhere') {
        return result('fail', '', translate('commandMissing', { token, privilege, path: collectionOf(path) }), ...next)
      }
      const only = reach.only.slice(0, 5).join(', ')
      return result('warn', '', translate('commandPartly', { token, privilege, only }), ...next)
    }),
  )
}

const rootCalls = (permissions: readonly Permission[], translate: Translate): Found[] =>
  permissions.flatMap((permission) => {
    if (!('rootOnly' in permission)) return []
    const found = `${translate('commandRoot', { call: permission.rootOnly })}; ${translate('rootUnknown')}`
    return result('unknown', '', found, 'quorum worker --root')
  })
