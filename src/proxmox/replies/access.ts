/**
 * Schemas for the responses under `/access`: permissions, roles, groups, realms and users.
 *
 * In Proxmox, a role is a set of privileges. An access control list (ACL) entry grants a role to a user, group or token
 * on a path such as `/vms/100`.
 */
import { z } from 'zod'
import { Flag, ListText, Num, omitUndefined, Text } from './parse.ts'

/** Maps each path to its privileges. A privilege's value says whether it also applies to the paths below. */
export const PermissionsReply: z.ZodType<Record<string, Record<string, boolean>>> = z.record(
  z.string(),
  z.record(z.string(), Flag),
)

/** One ACL entry. `who` is a user (`user@realm`), a token (`user@realm!token`) or a group name. */
export type AclEntry = z.output<typeof AclReply>[number]

export const AclReply = z.array(
  z
    .object({
      path: z.string(),
      type: z.enum(['user', 'group', 'token']),
      ugid: z.string(),
      roleid: z.string(),
      propagate: Flag,
    })
    .transform(({ ugid, roleid, ...row }) => ({ ...row, who: ugid, role: roleid })),
)

/** A role. `builtIn` marks the roles that ship with Proxmox and can't be changed. */
export type AccessRole = z.output<typeof RolesReply>[number]

export const RolesReply = z.array(
  z
    .object({ roleid: z.string(), special: Flag, privs: ListText })
    .transform(({ roleid, special, privs }) => ({ name: roleid, builtIn: special, privileges: privs })),
)

/** The user groups. Members have the form `user@realm`. */
export const GroupsReply = z.array(
  z
    .object({ groupid: z.string(), users: ListText.default([]) })
    .transform(({ groupid, users }) => ({ group: groupid, members: users })),
)

/**
 * The realms, which are the sources of user accounts. `type` is `pam`, `pve`, `ldap`, `ad` or `openid`, and the default
 * realm is preselected at login.
 */
export const RealmsReply = z.array(
  z
    .object({ realm: z.string(), type: z.string(), comment: z.string().optional(), default: Flag })
    .transform(({ realm, type, comment, default: isDefault }) => omitUndefined({ realm, type, isDefault, comment })),
)

/** A realm's settings, without `digest`, which is only a checksum of the configuration file. */
export const RealmOptionsReply: z.ZodType<Record<string, string>> = z
  .record(z.string(), Text)
  .transform(({ digest: _, ...options }) => options)

/** A Proxmox user and their API tokens. `id` has the form `user@realm`. */
export type ProxmoxUser = z.output<typeof UsersReply>[number]

/** An expiry time in seconds since the epoch, or 0 for never. */
const Expiry = Num.default(0)

export const UsersReply = z.array(
  z
    .object({
      userid: z.string(),
      expire: Expiry,
      tokens: z.array(z.object({ tokenid: z.string(), expire: Expiry })).default([]),
    })
    .transform(({ userid, expire, tokens }) => ({
      id: userid,
      tokens: tokens.map(({ tokenid }) => tokenid),
      expirySeconds: expire,
      expirySecondsByToken: Object.fromEntries(tokens.map((token) => [token.tokenid, token.expire])),
    })),
)

/** Whether the user has a second factor. Recovery keys alone don't make Proxmox ask for one at login. */
export const FactorsReply: z.ZodType<boolean> = z
  .array(z.object({ type: z.string().optional(), enable: z.unknown().optional() }))
  .transform((factors) => factors.some(({ type }) => type !== 'recovery'))

export const PoolsReply = z.array(z.object({ poolid: z.string() }).transform(({ poolid }) => poolid))
