/**
 * The calls under `/access`: users, groups, roles, realms (sources of accounts, such as LDAP) and the access control
 * list. The writes belong to a separate client, whose token may only manage access.
 */
import type { CallOptions } from '../http/call-options.ts'
import type { Params } from '../http/params.ts'
import {
  AclReply,
  FactorsReply,
  GroupsReply,
  PermissionsReply,
  RealmOptionsReply,
  RealmsReply,
  RolesReply,
  UsersReply,
} from '../replies/access.ts'
import { type Client, send, startTask } from './api.ts'

/** Proxmox leaves out of these lists what the token may not see. */
export const accessReads = ({ api, read }: Client) => ({
  /** The permissions of our own token: path → privileges. True: the privilege also applies to the paths below. */
  permissions: (options?: CallOptions) => read(PermissionsReply, api(options).access.permissions.$get()),
  accessList: (options?: CallOptions) => read(AclReply, api(options).access.acl.$get()),
  accessRoles: (options?: CallOptions) => read(RolesReply, api(options).access.roles.$get()),
  accessGroups: (options?: CallOptions) => read(GroupsReply, api(options).access.groups.$get()),
  accessRealms: (options?: CallOptions) => read(RealmsReply, api(options).access.domains.$get()),
  /** The section of a realm in `domains.cfg`, without its password. */
  realmOptions: (realm: string, options?: CallOptions) =>
    read(RealmOptionsReply, api(options).access.domains.$(realm).$get()),
  users: (options?: CallOptions) => read(UsersReply, api(options).access.users.$get({ full: true })),
  /** Whether an account must give a second factor at login. */
  hasSecondFactor: (user: string, options?: CallOptions) => read(FactorsReply, api(options).access.tfa.$(user).$get()),
})

export const accessWrites = ({ api }: Client) => ({
  updateAccess: (params: Params, options?: CallOptions) => send(api(options).access.acl.$put(params)),
  createRealm: (params: Params, options?: CallOptions) => send(api(options).access.domains.$post(params)),
  /** With `dry-run` it reads the directory and changes nothing. */
  syncRealm: (realm: string, params: Params, options?: CallOptions) =>
    startTask(api(options).access.domains.$(realm).sync.$post(params)),
})
