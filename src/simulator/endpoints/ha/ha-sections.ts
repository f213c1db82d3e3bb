/**
 * Helpers shared by the simulated endpoints for high availability (HA) resources, groups and rules. Proxmox stores each
 * of these as a section with keys and values in a configuration file.
 */
import { fail } from '../../base/fault.ts'
import { type ConfigKeys, formatSid } from '../../model/guests.ts'
import { type Context, requireEntry, withCfsLock } from '../../requests/router.ts'

/** Runs `change` under the cluster-wide HA lock. Fails without quorum, and adds `prefix` to error messages. */
export const withHaLock = (ctx: Context, prefix: string, change: () => void) =>
  withCfsLock(ctx, 'domain-ha', prefix, change)

/** The keys that one kind of section can have, and whether each is required. */
export type Options = Record<string, 'optional' | 'required'>

/** Returns the request parameters that `options` lists as keys of the section. */
export const readKeys = ({ params }: Context, options: Options): ConfigKeys =>
  Object.fromEntries(
    Object.keys(options).flatMap((key) => {
      const value = params[key]
      return value === undefined || Array.isArray(value) ? [] : [[key, value]]
    }),
  )

/** Returns a section's keys with the request's changes applied. Throws if `delete` lists an unknown or required key. */
export function updatedKeys(ctx: Context, oldKeys: ConfigKeys, options: Options): ConfigKeys {
  const keys = { ...oldKeys, ...readKeys(ctx, options) }
  for (const key of ctx.list('delete')) {
    if (!Object.hasOwn(options, key)) throw fail(`no such option '${key}'`)
    if (options[key] === 'required') throw fail(`unable to delete required option '${key}'`)
    delete keys[key]
  }
  return keys
}

/**
 * Parses the `sid` parameter, which is either a service ID (`vm:101`) or just the VMID of an existing guest (`101`).
 * For both examples, `type` is `vm` and `name` is `101`.
 */
export function sidParam(ctx: Context): { sid: string; type: string; name: string } {
  const text = ctx.str('sid')
  const missingGuestError = `unable do detect SID from VMID - VM/CT ${text} does not exist`
  const sid = text.includes(':') ? text : formatSid(requireEntry(ctx.config.guests, Number(text), missingGuestError))
  const [, type = '', name = ''] = /^([^:]+):(.+)$/.exec(sid) ?? []
  return { sid, type, name }
}
