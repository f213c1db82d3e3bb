/**
 * Helpers for synchronizing a realm, a source of logins in Proxmox, with an Active Directory or LDAP server.
 *
 * A sync can remove users together with their permissions, and Proxmox reports its changes only as lines in a task's
 * log. So `access realm test` makes a dry run, whose log is parsed here, and shows a short id of those changes.
 * `access realm sync` asks for that id, so that it adds and removes only accounts that somebody has seen. The log says
 * nothing of the members of groups: see realm-members.ts.
 */
import { UserError } from '../../core/errors.ts'
import { quote } from '../../core/observed.ts'
import type { Proxmox } from '../../proxmox/port.ts'

/** What a sync would change, read from the log of its dry run. */
export interface RealmChanges {
  /** `user maria@school`, `group teachers-school`. */
  adds: string[]
  removes: string[]
  /** Users and groups that also lose their entries in the access control list. */
  purges: string[]
  overwrites: string[]
  /** Number of users and groups that stay. */
  keeps: number
}

/** The lines of the log that announce a change, and the list that each belongs to. */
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

/** Proxmox only warns of a name that it cannot store, such as `Domain Admins`, and the task still ends with OK. */
const skippedPatterns = {
  groups: /^group name '(.+)' contains invalid characters$/,
  users: /^(?:value|user name) '(.+)' (?:does not look like a valid user name|is too long)/,
}

export type SkippedNames = Record<keyof typeof skippedPatterns, string[]>

/** The names are those of the directory, without the `-realm` or `@realm` that Proxmox appends. */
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

/** A short hash of the changes, which `access realm sync` asks for: it applies only what somebody has seen. */
export function changesId({ adds, removes, purges, overwrites }: RealmChanges): string {
  const text = JSON.stringify([adds, removes, purges, overwrites].map((list) => [...list].sort()))
  // FNV-1a forwards and backwards. It only tells two results apart; it is no protection against forgery.
  const hash = (characters: string) => {
    let value = fnvOffsetBasis
    for (const character of characters) value = Math.imul(value ^ character.codePointAt(0)!, fnvPrime)
    return (value >>> 0).toString(36)
  }
  return `${hash(text)}${hash([...text].reverse().join(''))}`.slice(0, changesIdLength)
}

type Realm = Awaited<ReturnType<Proxmox['accessRealms']>>[number]

/**
 * A realm of type ad or ldap; only these can be synchronized.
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

/** The parameters of a realm sync. `remove`: users that are no longer in the directory are removed, with their permissions. */
export function syncParams(
  options: { remove: boolean; enable: boolean; dry: boolean },
  { major, minor }: { major: number; minor: number },
): Record<string, string | boolean> {
  const params: Record<string, string | boolean> = { scope: 'both', 'enable-new': options.enable }

  const acceptsNone = major > 7 || (major === 7 && minor >= 3)
  if (options.remove) params['remove-vanished'] = 'entry;acl'
  else if (acceptsNone) params['remove-vanished'] = 'none'

  if (options.dry) params['dry-run'] = true
  return params
}

/** The arguments that `access realm test` and `access realm sync` need for the same result. */
export const syncArgs = ({ remove, enable }: { remove: boolean; enable: boolean }): string =>
  `${remove ? ' remove:true' : ''}${enable ? '' : ' enable:false'}`

/** Active Directory reports a wrong, locked, disabled or expired account as `data` and a number. */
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

/** The error code for a message of the directory server, when a person can fix the cause. */
export function directoryErrorCode(line: string): (typeof directoryErrors)[number]['code'] | undefined {
  return directoryErrors.find(({ pattern }) => pattern.test(line))?.code
}
