/**
 * `/cluster/ha/groups`: replaced by rules in 9.0.
 *
 * A group lists the nodes, with priorities, on which high availability (HA) prefers to run its guests. On Proxmox VE 9
 * the calls still work as long as groups exist that have not been migrated. Otherwise even the list answers 500, which
 * is normal there.
 */
import { fail } from '../../base/fault.ts'
import { groupsDigest } from '../../ha/config.ts'
import type { ConfigKeys } from '../../model/guests.ts'
import { type Context, checkDigest, checkQuorum, type Routes, requireEntry } from '../../requests/router.ts'
import { hasOnlyRules } from './ha-resources.ts'
import { type Options, readKeys, updatedKeys, withHaLock } from './ha-sections.ts'

export const routes: Routes = {
  'GET /cluster/ha/groups': list,
  'POST /cluster/ha/groups': create,
  'GET /cluster/ha/groups/{group}': read,
  'PUT /cluster/ha/groups/{group}': update,
  'DELETE /cluster/ha/groups/{group}': remove,
}

const OPTIONS: Options = { nodes: 'required', restricted: 'optional', nofailback: 'optional', comment: 'optional' }

/** The groups; throws if they have been migrated to rules. */
function groupsFor(ctx: Context, action: string) {
  if (hasOnlyRules(ctx)) throw fail(`cannot ${action}: ha groups have been migrated to rules`)
  return ctx.config.ha.groups
}

function show(ctx: Context, group: string) {
  const keys = requireEntry(ctx.config.ha.groups, group, `no such ha group '${group}'`)
  return { ...keys, group, type: 'group', digest: groupsDigest(ctx.config) }
}

function list(ctx: Context) {
  return [...groupsFor(ctx, 'index groups').keys()].map((group) => show(ctx, group))
}

function read(ctx: Context) {
  groupsFor(ctx, 'read group')
  return show(ctx, ctx.str('group'))
}

function create(ctx: Context) {
  const groups = groupsFor(ctx, 'create group')
  checkQuorum(ctx)
  const group = ctx.str('group')
  return withHaLock(ctx, 'create ha group failed: ', () => {
    if (groups.has(group)) throw fail(`ha group ID '${group}' already defined`)
    groups.set(group, withoutEmptyComment(readKeys(ctx, OPTIONS)))
  })
}

function update(ctx: Context) {
  const groups = groupsFor(ctx, 'update group')
  const group = ctx.str('group')
  return withHaLock(ctx, 'update ha group failed: ', () => {
    checkDigest(ctx, groupsDigest(ctx.config))
    const oldKeys = requireEntry(groups, group, `no such ha group '${group}'`)
    groups.set(group, withoutEmptyComment(updatedKeys(ctx, oldKeys, OPTIONS)))
  })
}

/** Proxmox does not write an empty comment to groups.cfg, so setting one removes the old comment. */
function withoutEmptyComment(keys: ConfigKeys): ConfigKeys {
  const { comment, ...otherKeys } = keys
  return comment === '' ? otherKeys : keys
}

function remove(ctx: Context) {
  const groups = groupsFor(ctx, 'delete group')
  const group = ctx.str('group')
  return withHaLock(ctx, 'delete ha group failed: ', () => {
    const user = [...ctx.config.ha.resources.values()].find(({ keys }) => keys.group === group)
    if (user) throw fail(`ha group is used by service '${user.sid}'`)
    groups.delete(group)
  })
}
