/**
 * The `access grant` command, which gives a Proxmox user, group or API token a role on a path, as in
 * `access grant ana@pve role:PVEVMUser path:/pool/web`. With `may:power` instead of `role:`, it finds the smallest role
 * that allows that activity or command.
 *
 * Proxmox stores such grants as entries in its access control list (ACL). An entry replaces the roles inherited from
 * parent paths, so a grant can also take privileges away. We show both effects before the user confirms.
 *
 * Granting full control of the cluster requires `everything:yes`, and changing Quorum's own permissions requires
 * `ours:yes`. The entry is written by workers/access/access-change.ts.
 */
import { z } from 'zod'
import { accessDependencies } from '../../src/cluster/access/dependencies.ts'
import { changeFields, describeRoles, tokenWarnings } from '../../src/cluster/access/describe.ts'
import {
  affectsQuorumItself,
  computeAccessDifference,
  findGrantee,
  findRole,
  givesRights,
  isApplied,
  parseAccessPath,
  readAccess,
  refuseAbsent,
  refuseUnconfirmed,
} from '../../src/cluster/access/granting.ts'
import { findWantedAccess, smallestRole } from '../../src/cluster/access/least-access.ts'
import { collectionOf } from '../../src/cluster/access/rights.ts'
import { answer, defineCommand, planJob } from '../../src/core/command.ts'
import { createErrorFactory } from '../../src/core/errors.ts'
import { requireWholeLists } from '../../src/core/evidence/hidden-lists.ts'
import { pickClockNode } from '../../src/core/evidence/node-liveness.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { shellLine } from '../../src/core/shell.ts'
import { arg } from '../../src/core/values/args.ts'
import type { AccessRole } from '../../src/proxmox/port.ts'
import accessChange from '../../workers/access/access-change.ts'
import { examples, phrases, text } from './grant.text.ts'

/** The names of the matching dialogs in Proxmox's web interface, for the instructions that `--explain` shows. */
const dialogs = { user: 'User Permission', group: 'Group Permission', token: 'API Token Permission' }

const userError = createErrorFactory(text.en.errors)

export default defineCommand({
  role: 'admin',
  risk: 'endangers',
  alsoNeeds: ['access-approval'],
  ...accessDependencies,
  permissions: [
    readPermissions.guests,
    readPermissions.nodes,
    readPermissions.storages,
    { path: '/access', privileges: ['Sys.Audit'] },
  ],
  workers: [accessChange],
  args: z.object({
    who: arg.text(),
    path: arg.text(),
    role: arg.text().optional(),
    may: arg.text().optional(),
    propagate: arg.boolean().default(true),
    everything: arg.boolean().default(false),
    ours: arg.boolean().default(false),
  }),
  positionals: ['who'],
  mainArguments: ['role', 'may'],
  dependentArguments({ may, role }) {
    if (may === undefined) return { required: ['role'], hidden: [] }
    return { required: [], hidden: role === undefined ? ['role'] : [] }
  },
  text,
  phrases,
  examples,
  checkValues({ args, services }) {
    const path = parseAccessPath(args.path)
    // The version only renames privileges, so any version tells whether the activity is valid.
    if (args.may !== undefined) findWantedAccess(args.may, path, services.catalogue, Number.POSITIVE_INFINITY)
  },
  async plan({ args, proxmox, cluster, translate, services, caller, signal }) {
    const { language } = caller
    const [facts, quorumTokens, resources, version] = await Promise.all([
      readAccess(proxmox, signal),
      services.ownTokens(cluster),
      proxmox.resources({ signal }),
      proxmox.version({ signal }),
      // Fail if our token can't see all users and ACL entries, since the checks below depend on them.
      requireWholeLists(proxmox, ['acl', 'users'], signal),
    ])

    const subject = findGrantee(args.who, facts)
    const { type, who } = subject
    const path = parseAccessPath(args.path)
    // Proxmox accepts any path, so check ourselves that its guest, node or storage exists.
    refuseAbsent(path, { ...resources, storages: resources.storages.map(({ storage }) => storage) })

    const { may: activity, propagate, ours, everything } = args
    // With `may:`, look up the privileges that the activity needs, and pick a role unless the user gave one.
    const wantedAccess =
      activity === undefined ? undefined : findWantedAccess(activity, path, services.catalogue, version.major)
    const choice =
      wantedAccess && args.role === undefined
        ? chooseSmallestRole(facts.roles, wantedAccess.privileges, activity)
        : undefined
    const role = choice?.role ?? findRole(args.role!, facts.roles)

    const values = { who, role: role.name, path }
    const change = { ...subject, path, roles: [role.name], propagate, remove: false }
    const line = `access grant ${who} role:${role.name} path:${path}`
    // Throws if the change needs `ours:yes` or `everything:yes` and the user hasn't added it.
    refuseUnconfirmed(facts, change, { own: quorumTokens.all, ours, everything, line })
    if (isApplied(facts.acl, change)) return answer({ title: translate('so', values), state: 'ok' })

    // Compare the permissions before and after the grant, and warn about its side effects. `effect.shadowed` lists the
    // inherited roles that the new entry replaces.
    const effect = computeAccessDifference(facts, change)
    const fields = changeFields(change, effect, facts.groups, language)
    if (choice)
      fields.push({
        name: translate('smallest'),
        value: translate('smallestText', { role: role.name, wanted: choice.wanted }),
      })

    const warnings: string[] = []
    if (affectsQuorumItself(subject, quorumTokens.all, facts.groups)) warnings.push(translate('ours'))
    if (effect.shadowed.length > 0)
      warnings.push(translate('shadows', { roles: describeRoles(effect.shadowed, language), path }))
    if (givesRights(role)) warnings.push(translate('gives', values))
    if (choice && choice.surplus.length > 0) {
      warnings.push(
        translate('surplus', { role: role.name, surplus: choice.surplus.join(', '), line: choice.addRoleLine }),
      )
    }
    // The activity may also need privileges on other paths, so suggest a grant for each of those.
    if (wantedAccess && activity !== undefined) {
      for (const permission of wantedAccess.elsewhere) {
        const otherPath = collectionOf(permission.path)
        const otherLine = `access grant ${who} may:"${activity}" path:${otherPath}`
        const privileges = permission.privileges.join(', ')
        warnings.push(translate('elsewhere', { access: activity, privileges, path: otherPath, line: otherLine }))
      }
    }
    // A token's ID starts with its user, as in `quorum@pve!read`.
    if (type === 'token') warnings.push(translate('token', { user: who.split('!')[0]! }))
    warnings.push(...tokenWarnings(quorumTokens.access, language))

    let shellCommand = shellLine`pveum acl modify ${path} --${type}s ${who} --roles ${role.name}`
    if (!propagate) shellCommand += ' --propagate 0'

    return planJob(accessChange.job({ ...change, ours }), {
      title: translate('title', values),
      node: pickClockNode(resources),
      fields,
      warnings,
      explain: {
        shell: [shellCommand],
        clicks: [
          `Datacenter → Permissions → Add → ${dialogs[type]}`,
          translate('clickFill', { ...values, propagate: propagate ? '✓' : '–' }),
        ],
      },
      state: { before: effect.before, privileges: role.privileges },
    })
  },
})

/**
 * Finds the smallest existing role that has all these privileges. Also returns a shell command (`addRoleLine`) that
 * would create a role with exactly these privileges.
 * @throws UserError `access-no-role` if no role has all of them
 */
function chooseSmallestRole(roles: readonly AccessRole[], privileges: string[], activity = '') {
  const wanted = privileges.join(', ')
  const newRoleName = toPascalCase(activity)
  const addRoleLine = `pveum role add ${newRoleName} --privs "${privileges.join(',')}"`

  const smallest = smallestRole(roles, privileges)
  if (!smallest) throw userError('access-no-role', { wanted, line: addRoleLine, name: newRoleName })
  return { ...smallest, wanted, addRoleLine }
}

/** Turns `vm start` into `VmStart`. */
function toPascalCase(text: string): string {
  const words = text.split(/[^a-z]+/i)
  return words.map((word) => word.charAt(0).toUpperCase() + word.slice(1)).join('')
}
