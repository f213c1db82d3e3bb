/**
 * The Proxmox API calls under `/access`: users, groups, roles, realms (account sources such as LDAP) and the access
 * control list. The writes are part of a separate client, whose token is only allowed to manage access.
 */
import { PveError } from '../errors/errors.ts'
import type { CallOptions } from '../http/call-options.ts'
import type { Params } from '../http/params.ts'
import {
  AclReply,
  FactorsReply,
  GroupsReply,
  PermissionsReply,
  PoolsReply,
  RealmOptionsReply,
  RealmsReply,
  RolesReply,
  UsersReply,
} from '../replies/access.ts'
import { type Client, send, startTask } from './api.ts'

/** The read calls. Proxmox omits anything that our token isn't allowed to see from these lists. */
export const accessReads = ({ api, read }: Client) => ({
  /** Returns our own token's privileges by path. `true` means that a privilege also applies to the subpaths. */
  permissions: (options?: CallOptions) => read(PermissionsReply, api(options).access.permissions.$get()),
  accessList: (options?: CallOptions) => read(AclReply, api(options).access.acl.$get()),
  accessRoles: (options?: CallOptions) => read(RolesReply, api(options).access.roles.$get()),
  accessGroups: (options?: CallOptions) => read(GroupsReply, api(options).access.groups.$get()),
  accessRealms: (options?: CallOptions) => read(RealmsReply, api(options).access.domains.$get()),
  /** Returns a realm's settings from `domains.cfg`, without its password. */
  realmOptions: (realm: string, options?: CallOptions) =>
    read(RealmOptionsReply, api(options).access.domains.$(realm).$get()),
  users: (options?: CallOptions) => read(UsersReply, api(options).access.users.$get({ full: true })),
  /** Returns whether an account needs a second factor to log in. */
  hasSecondFactor: (user: string, options?: CallOptions) => read(FactorsReply, api(options).access.tfa.$(user).$get()),
  /** Returns the names of all pools on which our token has `Pool.Audit`, including empty ones. */
  pools: (options?: CallOptions) => read(PoolsReply, api(options).pools.$get()),
  /** Returns whether the pool exists. Throws without `Pool.Audit` on it, and before Proxmox VE 8.1. */
  async hasPool(poolid: string, options?: CallOptions): Promise<boolean> {
    try {
      await api(options).pools.$get({ poolid })
      return true
    } catch (error) {
      if (error instanceof PveError && error.text.includes(`pool '${poolid}' does not exist`)) return false
      throw error
    }
  },
})

export const accessWrites = ({ api }: Client) => ({
  updateAccess: (params: Params, options?: CallOptions) => send(api(options).access.acl.$put(params)),
  createRealm: (params: Params, options?: CallOptions) => send(api(options).access.domains.$post(params)),
  /** Syncs a realm with its directory server. With the `dry-run` parameter, it only reads and changes nothing. */
  syncRealm: (realm: string, params: Params, options?: CallOptions) =>
    startTask(api(options).access.domains.$(realm).sync.$post(params)),
})
