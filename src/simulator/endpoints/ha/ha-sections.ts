/** What the changing calls below /cluster/ha share: the lock, the keys of a section, the ids of resources. */
import { fail } from '../../base/fault.ts'
import { type ConfigKeys, formatSid } from '../../model/guests.ts'
import { type Context, requireEntry, withCfsLock } from '../../requests/router.ts'

/** See `withCfsLock`. */
export const withHaLock = (ctx: Context, prefix: string, change: () => void) =>
  withCfsLock(ctx, 'domain-ha', prefix, change)

/** The keys that a section of this kind may have. */
export type Options = Record<string, 'optional' | 'required'>

/** The parameters of the call that are keys of the section. */
export const readKeys = ({ params }: Context, options: Options): ConfigKeys =>
  Object.fromEntries(
    Object.keys(options).flatMap((key) => {
      const value = params[key]
      return value === undefined || Array.isArray(value) ? [] : [[key, value]]
    }),
  )

/** The keys of a section after a PUT. Throws if `delete` names a key that is unknown or required. */
export function updatedKeys(ctx: Context, old: ConfigKeys, options: Options): ConfigKeys {
  const keys = { ...old, ...readKeys(ctx, options) }
  for (const key of ctx.list('delete')) {
    if (!Object.hasOwn(options, key)) throw fail(`no such option '${key}'`)
    if (options[key] === 'required') throw fail(`unable to delete required option '${key}'`)
    delete keys[key]
  }
  return keys
}

/** The parameter `sid`: `vm:101`, or `101` for the guest with that VMID. */
export function sidParam(ctx: Context): { sid: string; type: string; name: string } {
  const text = ctx.str('sid')
  const missing = `unable do detect SID from VMID - VM/CT ${text} does not exist`
  const sid = text.includes(':') ? text : formatSid(requireEntry(ctx.config.guests, Number(text), missing))
  const [, type = '', name = ''] = /^([^:]+):(.+)$/.exec(sid) ?? []
  return { sid, type, name }
}
