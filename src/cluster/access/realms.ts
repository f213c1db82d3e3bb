/**
 * Helpers for syncing a Proxmox authentication realm with an Active Directory or LDAP server.
 *
 * A sync can remove users along with their permissions, and Proxmox only reports its changes in the task log. So
 * `access realm test` does a dry run, whose log we parse here, and shows a short ID for those changes.
 * `access realm sync` requires that ID, so it only adds and removes accounts that a user has reviewed. The log doesn't
 * cover group membership, for which see realm-members.ts.
 */
import { UserError } from '../../core/errors.ts'
import { quote } from '../../core/observed.ts'
import type { Proxmox } from '../../proxmox/port.ts'

/** The changes that a sync would make, parsed from the log of a dry run. */
export interface RealmChanges {
  /** Entries such as `user maria@school` or `group teachers-school`. The other lists use the same format. */
  adds: string[]
  removes: string[]
  /** The users and groups that also lose their ACL entries. */
  purges: string[]
  overwrites: string[]
  /** The number of users and groups that are kept. */
  keeps: number
}

/** Patterns for the log lines that report a change, each with the list in `RealmChanges` that it goes in. */
const changePatterns = [
  { list: 'adds', pattern: /^adding (user|group) '(.+)'$/ },
  { list: 'removes', pattern: /^remov(?:e|ing) (user|group) '(.+)'$/ },
  { list: 'purges', pattern: /^purge (user|group)s? '(.+)' ACL entries$/ },
  { list: 'overwrites', pattern: /^overwriting (user|group) '(.+)'$/ },
] as const
const updatedPattern = /^updating (user|group) '(.+)'$/

export function parseRealmChanges(log: readonly string[]): RealmChanges {
  const changes: RealmChanges = { adds: [], removes: [], purges: [], overwrites: [], keeps: 0 }

  for (const rawLine of log) {
    const line = rawLine.trim()
    if (updatedPattern.test(line)) changes.keeps += 1

    for (const { list, pattern } of changePatterns) {
      const match = pattern.exec(line)
      if (match) changes[list].push(`${match[1]} ${match[2]}`)
    }
  }
  return changes
}

/**
 * Warnings about names that Proxmox can't store, such as `Domain Admins`. It skips them, and the task still succeeds.
 */
const skippedPatterns = {
  groups: /^group name '(.+)' contains invalid characters$/,
  users: /^(?:value|user name) '(.+)' (?:does not look like a valid user name|is too long)/,
}

export type SkippedNames = Record<keyof typeof skippedPatterns, string[]>

/** Returns the quoted names that the sync skipped, without the `-realm` or `@realm` suffix that Proxmox appends. */
export function parseSkippedNames(log: readonly string[], realm: string): SkippedNames {
  const listNames = (pattern: RegExp, suffix: string): string[] => {
    const ids = log.flatMap((line) => pattern.exec(line.trim())?.[1] ?? [])
    return ids.map((id) => quote(id.endsWith(suffix) ? id.slice(0, -suffix.length) : id)).sort()
  }
  return {
    groups: listNames(skippedPatterns.groups, `-${realm}`),
    users: listNames(skippedPatterns.users, `@${realm}`),
  }
}

const fnvOffsetBasis = 0x811c9dc5
const fnvPrime = 0x01000193
const changesIdLength = 10

/** Returns a short hash of the changes. `access realm sync` requires it, so that it only applies reviewed changes. */
export function changesId({ adds, removes, purges, overwrites }: RealmChanges): string {
  const text = JSON.stringify([adds, removes, purges, overwrites].map((list) => [...list].sort()))
  // FNV-1a, run forwards and backwards. It only needs to tell two results apart, and doesn't protect against forgery.
  const hash = (characters: string) => {
    let value = fnvOffsetBasis
    for (const character of characters) value = Math.imul(value ^ character.codePointAt(0)!, fnvPrime)
    return (value >>> 0).toString(36)
  }
  return `${hash(text)}${hash([...text].reverse().join(''))}`.slice(0, changesIdLength)
}

type Realm = Awaited<ReturnType<Proxmox['accessRealms']>>[number]

/**
 * Looks up a realm by name, and checks that its type is `ad` or `ldap`, since only those can be synced.
 * @throws UserError `unknown-realm`, `realm-kind`
 */
export function findDirectory(typedName: string, realms: readonly Realm[]): Realm {
  const match = realms.find(({ realm }) => realm === typedName.trim())
  if (!match)
    throw new UserError('unknown-realm', { given: typedName, realms: realms.map(({ realm }) => realm).join(', ') })
  if (match.type !== 'ad' && match.type !== 'ldap') {
    throw new UserError('realm-kind', { realm: match.realm, type: match.type })
  }
  return match
}

/**
 * Builds the API parameters for a realm sync. With `remove`, users that are no longer in the directory are removed
 * along with their permissions.
 */
export function syncParams(
  options: { remove: boolean; enable: boolean; dry: boolean },
  { major, minor }: { major: number; minor: number },
): Record<string, string | boolean> {
  const params: Record<string, string | boolean> = { scope: 'both', 'enable-new': options.enable }

  // Send `none` explicitly, so that the realm's default options can't remove anyone. Proxmox VE 7.2 rejects that value.
  const acceptsNone = major > 7 || (major === 7 && minor >= 3)
  if (options.remove) params['remove-vanished'] = 'entry;acl'
  else if (acceptsNone) params['remove-vanished'] = 'none'

  if (options.dry) params['dry-run'] = true
  return params
}

/** Formats the options as command arguments, so that `access realm test` and `access realm sync` use the same ones. */
export const syncArgs = ({ remove, enable }: { remove: boolean; enable: boolean }): string =>
  `${remove ? ' remove:true' : ''}${enable ? '' : ' enable:false'}`

/**
 * Known directory errors. Active Directory reports a wrong, locked, disabled or expired account as `data` and a code.
 */
const directoryErrors = [
  { code: 'realm-certificate', pattern: /certificate verify failed|hostname verification failed/i },
  {
    code: 'realm-encryption',
    pattern: /(?:encryption|confidentiality|strong\S* authentication) required|requires binds to turn on integrity/i,
  },
  { code: 'realm-login', pattern: /invalid[ _]credentials|data (?:52[5e]|53[0-3]|701|77[35])\b/i },
  {
    code: 'realm-silent',
    pattern: /unable to connect|connect(?:ion)? (?:failed|refused|timed out)|no route to host|can't contact/i,
  },
] as const

/** Returns the error code for a message from the directory server, if it has a cause that the user can fix. */
export function directoryErrorCode(line: string): (typeof directoryErrors)[number]['code'] | undefined {
  return directoryErrors.find(({ pattern }) => pattern.test(line))?.code
}
