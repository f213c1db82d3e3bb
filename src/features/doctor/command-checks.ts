import { listLogGrantLines, logPrivilege } from '../../cluster/access/log-access.ts'
import { collectionOf, held, keepKnownPrivileges } from '../../cluster/access/rights.ts'
import { type Need, privilegesByPath } from '../../core/needs.ts'
import type { Catalogue, Entry } from '../../syntax/catalogue.ts'
import { everyPrivilege, needsOf, type TokenKind } from '../../syntax/command-needs.ts'
import type { Look } from './cluster-checks.ts'
import { grantLines } from './grant.ts'
import { type Found, result, type Say } from './say.ts'

export interface Looks extends Record<TokenKind, Look> {
  /** Whether a worker with --root has reported. */
  root: boolean
  /** The major version of Proxmox VE. */
  major: number
}

/** Checks for every command whether the tokens have its privileges, with the lines that add missing ones. */
export function commandChecks(catalogue: Catalogue, looks: Looks, say: Say): Found[] {
  const entries = catalogue.entries.filter(({ path, file }) => path === file)
  return entries.map((entry) => commandCheck(entry, catalogue, looks, say))
}

/** Privileges were renamed in Proxmox VE 9. Without the version, only a verdict that holds before and after stands. */
export function commandChecksWithoutVersion(catalogue: Catalogue, looks: Omit<Looks, 'major'>, say: Say): Found[] {
  const older = commandChecks(catalogue, { ...looks, major: 8 }, say)
  return commandChecks(catalogue, { ...looks, major: 9 }, say).map((check, i) =>
    check.verdict === older[i]?.verdict ? check : result('unknown', check.what, say('commandNoVersion')),
  )
}

const tokenKinds: readonly TokenKind[] = ['read', 'act', 'access']
const worstFirst = ['fail', 'warn', 'unknown'] as const

function commandCheck(entry: Entry, catalogue: Catalogue, looks: Looks, say: Say): Found {
  const { path: what } = entry
  const needs = needsOf(entry, catalogue)
  const missing = tokenKinds.flatMap((kind) => missingPrivileges(kind, needs[kind], catalogue, looks, say))
  if (!looks.root) missing.push(...rootCalls(needs.act, say))

  if (missing.length === 0) {
    const privileges = listPrivileges(Object.values(needs).flat(), looks.major)
    return result('pass', what, privileges ? say('commandPass', { privileges }) : say('commandNothing'))
  }

  const verdicts = missing.map(({ verdict }) => verdict)
  const worst = worstFirst.find((verdict) => verdicts.includes(verdict))!
  const next = new Set(missing.flatMap((check) => check.next))
  return result(worst, what, missing.map(({ found }) => found).join('; '), ...next)
}

const listPrivileges = (needs: readonly Need[], major: number): string =>
  [...new Set(privilegesByPath(needs, major).flatMap(({ privileges }) => privileges))].sort().join(', ')

const tokenWords = { read: 'theReading', act: 'theActing', access: 'theAccess' } as const

/** A result for each privilege that a token does not have everywhere. */
function missingPrivileges(
  kind: TokenKind,
  needs: readonly Need[],
  catalogue: Catalogue,
  looks: Looks,
  say: Say,
): Found[] {
  const look = looks[kind]
  const names = listPrivileges(needs, looks.major)
  if (names === '') return []

  if (typeof look === 'string' || !('permissions' in look)) {
    const token = typeof look === 'string' ? say(tokenWords[kind]) : look.token
    return [result('unknown', '', say('commandUnknown', { privileges: names, token }))]
  }

  const { token } = look
  return privilegesByPath(needs, looks.major).flatMap(({ path, privileges }) =>
    keepKnownPrivileges(privileges, look.roles).flatMap((privilege) => {
      const reach = held(look.permissions, path, privilege)
      if (reach === 'everywhere') return []

      // The tokens of earlier releases lack it, and an upgrade must not make an installation fail.
      if (privilege === logPrivilege) {
        return result('warn', '', say('logsMissing', { token }), ...listLogGrantLines(token, look.roles))
      }

      const all = keepKnownPrivileges(everyPrivilege(catalogue, kind, looks.major), look.roles)
      const next = grantLines(look, { path, privileges: [privilege] }, kind, all)
      if (reach === 'nowhere') {
        return result('fail', '', say('commandMissing', { token, privilege, path: collectionOf(path) }), ...next)
      }
      const only = reach.only.slice(0, 5).join(', ')
      return result('warn', '', say('commandPartly', { token, privilege, only }), ...next)
    }),
  )
}

const rootCalls = (needs: readonly Need[], say: Say): Found[] =>
  needs.flatMap((need) => {
    if (!('rootOnly' in need)) return []
    const found = `${say('commandRoot', { call: need.rootOnly })}; ${say('rootUnknown')}`
    return result('unknown', '', found, 'quorum worker --root')
  })
