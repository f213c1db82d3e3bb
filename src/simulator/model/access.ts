/** user.cfg and domains.cfg: users, tokens, groups, roles, permissions, pools and realms. */

export interface User {
  userid: string
  enable: boolean
  expire: number
  comment?: string
  email?: string
  firstname?: string
  lastname?: string
  keys?: string
  password?: string
  /** The user has a second factor, so a password alone gives no ticket. */
  tfa?: boolean
  /** The responses that pass the second factor, such as `totp:123456` or `recovery:KEY`. Each works once. */
  tfaResponses?: Set<string>
  groups: string[]
  tokens: Map<string, Token>
}

export interface Token {
  tokenid: string
  secret: string
  privsep: boolean
  expire: number
  comment?: string | undefined
}

export interface AclEntry {
  path: string
  type: 'user' | 'group' | 'token'
  ugid: string
  roleid: string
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
  /** Of `bind_dn`. It is in a file of its own that no call shows. */
  password?: string
}

/** The contents of an LDAP or Active Directory server that realms use. */
export interface Directory {
  /** Accounts that may read it, with their passwords. Empty: anybody may. */
  binds: Map<string, string>
  users: { name: string; firstname?: string; lastname?: string; email?: string; groups: string[] }[]
  groups: string[]
  unreachable?: boolean
  /** Its certificate is from an authority that the nodes do not trust, as that of a new domain controller is. */
  hasOwnAuthority?: boolean
  /** It takes no password over plain LDAP. */
  requiresEncryption?: boolean
}

export interface AccessConfig {
  users: Map<string, User>
  groups: Map<string, { groupid: string; comment?: string | undefined }>
  /** Role → privileges; the built-in ones included. */
  roles: Map<string, Set<string>>
  acl: AclEntry[]
  pools: Map<string, Pool>
  realms: Map<string, Realm>
}

/** Removes a group from user.cfg, but not from the ACL. */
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
