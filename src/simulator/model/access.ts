/**
 * The simulator's model of Proxmox's access control files, `user.cfg` and `domains.cfg`: users, API tokens, groups,
 * roles, permissions (the ACL), pools and authentication realms.
 */

export interface User {
  userid: string
  enable: boolean
  /** When the account expires, as a Unix timestamp in seconds. 0 means never. */
  expire: number
  comment?: string
  email?: string
  firstname?: string
  lastname?: string
  /** Proxmox's legacy field for two-factor keys. */
  keys?: string
  password?: string
  /** Whether the user has a second factor, so that a password alone isn't enough to log in. */
  tfa?: boolean
  /** The accepted second-factor responses, such as `totp:123456` or `recovery:KEY`. Each works only once. */
  tfaResponses?: Set<string>
  groups: string[]
  tokens: Map<string, Token>
}

export interface Token {
  tokenid: string
  secret: string
  /** Privilege separation. If set, the token has only those of its user's privileges that the ACL also grants to it. */
  privsep: boolean
  expire: number
  comment?: string | undefined
}

export interface AclEntry {
  path: string
  type: 'user' | 'group' | 'token'
  /** The ID of the user, group or token. A token's ID has the form `USER!NAME`. */
  ugid: string
  roleid: string
  /** Whether the entry also applies to the paths below `path`. */
  propagate: boolean
}

export interface Pool {
  poolid: string
  comment?: string | undefined
  vmids: Set<number>
  storages: Set<string>
}

export interface Realm {
  realm: string
  type: string
  comment?: string
  default?: boolean
  options: Record<string, string | number>
  /** The password for `bind_dn`. Proxmox stores it in a separate file, and no API call returns it. */
  password?: string
}

/** A simulated LDAP or Active Directory server that realms can use. */
export interface Directory {
  /** The passwords of the accounts that may read the directory. If empty, anyone may read it. */
  binds: Map<string, string>
  users: { name: string; firstname?: string; lastname?: string; email?: string; groups: string[] }[]
  groups: string[]
  unreachable?: boolean
  /** Whether its certificate is from an authority that the nodes don't trust, as with a new domain controller. */
  hasOwnAuthority?: boolean
  /** Whether it rejects passwords that are sent over unencrypted LDAP. */
  requiresEncryption?: boolean
}

export interface AccessConfig {
  users: Map<string, User>
  groups: Map<string, { groupid: string; comment?: string | undefined }>
  /** The privileges of each role, including the built-in roles. */
  roles: Map<string, Set<string>>
  acl: AclEntry[]
  pools: Map<string, Pool>
  realms: Map<string, Realm>
}

/** Deletes a group and its memberships, but leaves its ACL entries in place. */
export function removeGroup({ groups, users }: AccessConfig, groupid: string) {
  groups.delete(groupid)
  for (const user of users.values()) user.groups = user.groups.filter((group) => group !== groupid)
}

export function removeGroupAcl(access: AccessConfig, groupid: string) {
  access.acl = access.acl.filter(({ type, ugid }) => type !== 'group' || ugid !== groupid)
}

/** Removes the ACL entries of a user and of the user's tokens. */
export function removeUserAcl(access: AccessConfig, userid: string) {
  access.acl = access.acl.filter(({ type, ugid }) => type === 'group' || ugid.split('!')[0] !== userid)
}
