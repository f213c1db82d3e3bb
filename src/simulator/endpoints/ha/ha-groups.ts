/**
 * Simulates the `/cluster/ha/groups` endpoints. A group lists the nodes, with priorities, on which high availability
 * (HA) prefers to run its guests.
 *
 * Proxmox VE 9.0 replaced groups with rules. There, these endpoints keep working as long as unmigrated groups exist.
 * Otherwise they fail with status 500, even the list, which is normal for that version.
 */
import { fail } from '../../base/fault.ts'
import { groupsDigest } from '../../ha/config.ts'
import type { ConfigKeys } from '../../model/guests.ts'
import { type Context, checkDigest, checkQuorum, type Routes, requireEntry } from '../../requests/router.ts'
import { hasOnlyRules } from './ha-resources.ts'
import { type Options, readKeys, updatedKeys, withHaLock } from './ha-sections.ts'

export const routes: Routes = {
  'GET /cluster/ha/groups': listGroups,
  'POST /cluster/ha/groups': createGroup,
  'GET /cluster/ha/groups/{group}': readGroup,
  'PUT /cluster/ha/groups/{group}': updateGroup,
  'DELETE /cluster/ha/groups/{group}': deleteGroup,
}

const OPTIONS: Options = { nodes: 'required', restricted: 'optional', nofailback: 'optional', comment: 'optional' }

/** Returns the groups, or throws an error that mentions `action` if they have been migrated to rules. */
function requireGroups(ctx: Context, action: string) {
  if (hasOnlyRules(ctx)) throw fail(`cannot ${action}: ha groups have been migrated to rules`)
  return ctx.config.ha.groups
}

function showGroup(ctx: Context, group: string) {
  const keys = requireEntry(ctx.config.ha.groups, group, `no such ha group '${group}'`)
  return { ...keys, group, type: 'group', digest: groupsDigest(ctx.config) }
}

function listGroups(ctx: Context) {
  return [...requireGroups(ctx, 'index groups').keys()].map((group) => showGroup(ctx, group))
}

function readGroup(ctx: Context) {
  requireGroups(ctx, 'read group')
  return showGroup(ctx, ctx.str('group'))
}

function createGroup(ctx: Context) {
  const groups = requireGroups(ctx, 'create group')
  checkQuorum(ctx)
  const group = ctx.str('group')
  return withHaLock(ctx, 'create ha group failed: ', () => {
    if (groups.has(group)) throw fail(`ha group ID '${group}' already defined`)
    groups.set(group, withoutEmptyComment(readKeys(ctx, OPTIONS)))
  })
}

function updateGroup(ctx: Context) {
  const groups = requireGroups(ctx, 'update group')
  const group = ctx.str('group')
  return withHaLock(ctx, 'update ha group failed: ', () => {
    checkDigest(ctx, groupsDigest(ctx.config))
    const oldKeys = requireEntry(groups, group, `no such ha group '${group}'`)
    groups.set(group, withoutEmptyComment(updatedKeys(ctx, oldKeys, OPTIONS)))
  })
}

/** Drops an empty comment. Proxmox doesn't write one to `groups.cfg`, so setting it removes the old comment. */
function withoutEmptyComment(keys: ConfigKeys): ConfigKeys {
  const { comment, ...otherKeys } = keys
  return comment === '' ? otherKeys : keys
}

function deleteGroup(ctx: Context) {
  const groups = requireGroups(ctx, 'delete group')
  const group = ctx.str('group')
  return withHaLock(ctx, 'delete ha group failed: ', () => {
    const resourceInGroup = [...ctx.config.ha.resources.values()].find(({ keys }) => keys.group === group)
    if (resourceInGroup) throw fail(`ha group is used by service '${resourceInGroup.sid}'`)
    groups.delete(group)
  })
}
