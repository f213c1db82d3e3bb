import { Refused } from '../../core/errors.ts'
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

const lines: [RegExp, (changes: RealmChanges, what: string) => void][] = [
  [/^adding (user|group) '(.+)'$/, ({ adds }, what) => void adds.push(what)],
  [/^remov(?:e|ing) (user|group) '(.+)'$/, ({ removes }, what) => void removes.push(what)],
  [/^purge (user|group)s? '(.+)' ACL entries$/, ({ purges }, what) => void purges.push(what)],
  [/^overwriting (user|group) '(.+)'$/, ({ overwrites }, what) => void overwrites.push(what)],
  [
    /^updating (user|group) '(.+)'$/,
    (changes) => {
      changes.keeps += 1
    },
  ],
]

export function changesIn(log: readonly string[]): RealmChanges {
  const changes: RealmChanges = { adds: [], removes: [], purges: [], overwrites: [], keeps: 0 }
  for (const line of log) {
    for (const [pattern, take] of lines) {
      const match = pattern.exec(line.trim())
      if (match) take(changes, `${match[1]} ${match[2]}`)
    }
  }
  return changes
}

/** A short hash of the changes, which `access realm sync` asks for: it applies only what somebody has seen. */
export function changesId({ adds, removes, purges, overwrites }: RealmChanges): string {
  const text = JSON.stringify([adds, removes, purges, overwrites].map((list) => [...list].sort()))
  // FNV-1a forwards and backwards. It only tells two results apart; it is no protection against forgery.
  const hash = (characters: string) => {
    let value = 0x811c9dc5
    for (const character of characters) value = Math.imul(value ^ character.codePointAt(0)!, 0x01000193)
    return (value >>> 0).toString(36)
  }
  return `${hash(text)}${hash([...text].reverse().join(''))}`.slice(0, 10)
}

type Realm = Awaited<ReturnType<Proxmox['accessRealms']>>[number]

/**
 * A realm of type ad or ldap; only these can be synchronized.
 * @throws Refused `unknown-realm`, `realm-kind`
 */
export function findDirectory(given: string, realms: readonly Realm[]): Realm {
  const found = realms.find(({ realm }) => realm === given.trim())
  if (!found) throw new Refused('unknown-realm', { given, realms: realms.map(({ realm }) => realm).join(', ') })
  if (found.type !== 'ad' && found.type !== 'ldap') {
    throw new Refused('realm-kind', { realm: found.realm, type: found.type })
  }
  return found
}

/** The parameters of a realm sync. `remove`: users that are no longer in the directory are removed, with their permissions. */
export function syncParams(
  wanted: { remove: boolean; enable: boolean; dry: boolean },
  { major, minor }: { major: number; minor: number },
): Record<string, string | boolean> {
  const knowsNone = major > 7 || (major === 7 && minor >= 3)
  const vanished = wanted.remove ? 'entry;acl' : knowsNone ? 'none' : undefined
  return {
    scope: 'both',
    'enable-new': wanted.enable,
    ...(vanished === undefined ? {} : { 'remove-vanished': vanished }),
    ...(wanted.dry ? { 'dry-run': true } : {}),
  }
}

/** The arguments that `access realm test` and `access realm sync` need for the same result. */
export const syncArgs = ({ remove, enable }: { remove: boolean; enable: boolean }): string =>
  `${remove ? ' remove:true' : ''}${enable ? '' : ' enable:false'}`

/** The error code for a message of the directory server, when a person can fix the cause. */
export function directoryErrorCode(line: string): 'realm-login' | 'realm-silent' | undefined {
  if (/invalid credentials|LDAP_INVALID_CREDENTIALS|data 52e|bind failed/i.test(line)) return 'realm-login'
  if (/unable to connect|connect(?:ion)? (?:failed|refused|timed out)|no route to host|can't contact/i.test(line)) {
    return 'realm-silent'
  }
  return undefined
}
