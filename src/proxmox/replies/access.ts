/**
 * Schemas for the answers under `/access`. In Proxmox a role is a set of privileges, and an entry of the access control
 * list gives a role to a user, group or token on a path such as `/vms/100`.
 */
import { z } from 'zod'
import { Flag, ListText, Num, omitUndefined, Text } from './parse.ts'

export const PermissionsReply: z.ZodType<Record<string, Record<string, boolean>>> = z.record(
  z.string(),
  z.record(z.string(), Flag),
)

/** One line of the access control list. `who` is `user@realm`, `user@realm!token` or a group. */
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

/** `builtIn`: a role of Proxmox itself, which nobody can change. */
export type AccessRole = z.output<typeof RolesReply>[number]

export const RolesReply = z.array(
  z
    .object({ roleid: z.string(), special: Flag, privs: ListText })
    .transform(({ roleid, special, privs }) => ({ name: roleid, builtIn: special, privileges: privs })),
)

/** Members are `user@realm`. */
export const GroupsReply = z.array(
  z
    .object({ groupid: z.string(), users: ListText.default([]) })
    .transform(({ groupid, users }) => ({ group: groupid, members: users })),
)

/** A list of accounts. The type is `pam`, `pve`, `ldap`, `ad` or `openid`; the default realm is preselected at login. */
export const RealmsReply = z.array(
  z
    .object({ realm: z.string(), type: z.string(), comment: z.string().optional(), default: Flag })
    .transform(({ realm, type, comment, default: isDefault }) => omitUndefined({ realm, type, isDefault, comment })),
)

export const RealmOptionsReply: z.ZodType<Record<string, string>> = z
  .record(z.string(), Text)
  .transform(({ digest: _, ...options }) => options)

/** The id is `user@realm`. */
export type ProxmoxUser = z.output<typeof UsersReply>[number]

/** Seconds since the epoch, or 0 for never. */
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

/** True if the user has a second factor. Recovery keys alone do not make Proxmox ask for one at login. */
export const FactorsReply: z.ZodType<boolean> = z
  .array(z.object({ type: z.string().optional(), enable: z.unknown().optional() }))
  .transform((factors) => factors.some(({ type }) => type !== 'recovery'))
