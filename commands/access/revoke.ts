/**
 * The `access revoke` command, which removes one or all of the roles that a user, group or API token has on a path.
 *
 * In Proxmox, an entry in the access control list (ACL) overrides the roles inherited from parent paths. So removing a
 * user's entry on `/vms/100` may leave them with the same privileges or even more, for example through a role on
 * `/vms`. We show which inherited roles will apply afterwards.
 *
 * Changing Quorum's own permissions requires `ours:yes`. The entries are removed by workers/access/access-change.ts.
 */

import { z } from 'zod'
import { accessDependencies } from '../../src/cluster/access/dependencies.ts'
import { changeFields, describeRoles, tokenWarnings } from '../../src/cluster/access/describe.ts'
import {
  affectsQuorumItself,
  computeAccessDifference,
  findGrantee,
  parseAccessPath,
  readAccess,
  refuseUnconfirmed,
} from '../../src/cluster/access/granting.ts'
import { defineCommand, planJob } from '../../src/core/command.ts'
import { createErrorFactory } from '../../src/core/errors.ts'
import { requireWholeLists } from '../../src/core/evidence/hidden-lists.ts'
import { pickClockNode } from '../../src/core/evidence/node-liveness.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { shellLine } from '../../src/core/shell.ts'
import { arg } from '../../src/core/values/args.ts'
import accessChange from '../../workers/access/access-change.ts'
import { examples, phrases, text } from './revoke.text.ts'

const userError = createErrorFactory(text.en.errors)

export default defineCommand({
  role: 'admin',
  risk: 'endangers',
  alsoNeeds: ['access-approval'],
  ...accessDependencies,
  permissions: [readPermissions.nodes, { path: '/access', privileges: ['Sys.Audit'] }],
  workers: [accessChange],
  args: z.object({
    who: arg.text(),
    path: arg.text(),
    role: arg.text().optional(),
    ours: arg.boolean().default(false),
  }),
  positionals: ['who'],
  text,
  phrases,
  examples,
  checkValues: ({ args }) => void parseAccessPath(args.path),
  async plan({ args, proxmox, cluster, translate, services, caller, signal }) {
    const { language } = caller
    const [facts, quorumTokens, { nodes }] = await Promise.all([
      readAccess(proxmox, signal),
      services.ownTokens(cluster),
      proxmox.resources({ signal }),
      // Fail if our token can't see all users and ACL entries, since the checks below depend on them.
      requireWholeLists(proxmox, ['acl', 'users'], signal),
    ])

    const subject = findGrantee(args.who, facts)
    const { type, who } = subject
    const path = parseAccessPath(args.path)
    const subjectEntries = facts.acl.filter((entry) => entry.type === type && entry.who === who)
    const roles = selectRoles(subjectEntries, { who, path, typedRole: args.role })

    const change = { ...subject, path, roles, propagate: true, remove: true }
    let line = `access revoke ${who} path:${path}`
    if (args.role !== undefined) line += ` role:${args.role}`
    // Throws if this affects Quorum's own permissions and the user hasn't added `ours:yes`.
    refuseUnconfirmed(facts, change, { own: quorumTokens.all, ours: args.ours, everything: false, line })

    const effect = computeAccessDifference(facts, change)
    const { before, after, loses } = effect
    // The remaining roles that come from a parent path or through a group.
    const inheritedRoles = after.filter(({ from, group }) => from !== path || group !== undefined)
    const keepsAllPrivileges = loses.length === 0 && after.length > 0

    const warnings: string[] = []
    if (affectsQuorumItself(subject, quorumTokens.all, facts.groups)) warnings.push(translate('ours'))
    if (inheritedRoles.length > 0) warnings.push(translate('above', { roles: describeRoles(inheritedRoles, language) }))
    if (keepsAllPrivileges) warnings.push(translate('nothingLost', { who, roles: describeRoles(after, language) }))
    warnings.push(...tokenWarnings(quorumTokens.access, language))

    return planJob(accessChange.job({ ...change, ours: args.ours }), {
      title: translate('title', { who, roles: roles.join(', '), path }),
      node: pickClockNode({ nodes }),
      fields: changeFields(change, effect, facts.groups, language),
      warnings,
      explain: {
        shell: [shellLine`pveum acl delete ${path} --${type}s ${who} --roles ${roles.join(',')}`],
        clicks: [...roles.map((role) => translate('clickSelect', { path, who, role })), translate('clickRemove')],
      },
      state: { before, after },
    })
  },
})

/**
 * Returns the roles to remove: the one that the user typed, or else all of the roles that `entries` has on the path.
 * @throws UserError `access-not-there` if none match. The error lists the existing entries.
 */
function selectRoles(
  entries: readonly { path: string; role: string }[],
  { who, path, typedRole }: { who: string; path: string; typedRole: string | undefined },
): string[] {
  const rolesOnPath = entries.filter((entry) => entry.path === path).map(({ role }) => role)
  const roleName = typedRole?.trim().toLowerCase()
  const roles = roleName === undefined ? rolesOnPath : rolesOnPath.filter((role) => role.toLowerCase() === roleName)
  if (roles.length > 0) return roles

  const existingEntries = entries.map((entry) => `${entry.role} (${entry.path})`).join(', ') || '-'
  throw userError('access-not-there', { who, path, there: existingEntries })
}
