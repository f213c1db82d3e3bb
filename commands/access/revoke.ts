import { z } from 'zod'
import { accessArgs, changeFields, describeRoles, tokenWarnings } from '../../src/cluster/access/describe.ts'
import {
  accessPath,
  difference,
  findSubject,
  isOurs,
  readAccess,
  refuseUnconfirmed,
} from '../../src/cluster/access/granting.ts'
import { someNode } from '../../src/cluster/guests/ha-state.ts'
import { arg } from '../../src/core/args.ts'
import { defineCommand, run } from '../../src/core/command.ts'
import { Refused } from '../../src/core/errors.ts'
import { reads } from '../../src/core/needs.ts'
import { shellLine } from '../../src/core/shell.ts'
import accessChange from '../../workers/access/access-change.ts'

/** Removes one or all roles that somebody has on a path, and shows which inherited roles apply afterwards. */
export default defineCommand({
  aliases: { es: ['revocar'] },
  role: 'admin',
  risk: 'endangers',
  approval: 'access',
  needs: [reads.nodes, { path: '/access', privileges: ['Sys.Audit'] }],
  args: z.object({
    who: arg.text(),
    path: arg.text(),
    role: arg.text().optional(),
    ours: arg.boolean().default(false),
  }),
  positionals: ['who'],
  text: {
    en: {
      summary: 'Remove a role of a user, group or token on a path',
      args: { ...accessArgs.en, role: 'One role. Default: all that they have there' },
      words: {
        title: 'Remove {roles} of {who} on {path}',
        ours: "These are Quorum's own permissions: commands that need them will fail.",
        above: 'Inherited roles then apply on this path again: {roles}.',
        nothingLost: '{who} keeps the same privileges through {roles}.',
        clickSelect: 'Datacenter → Permissions: select the entry {path}, {who}, {role}',
        clickRemove: 'Click "Remove", and confirm',
      },
      refusals: {
        'access-not-there': {
          says: '{who} has no such entry on {path}. Entries of {who}: {there}.',
          hint: 'access list {who}',
        },
      },
    },
    es: {
      summary: 'Quitar un rol de un usuario, grupo o token en una ruta',
      args: { ...accessArgs.es, role: 'Un rol. Por defecto: todos los que tiene ahí' },
      words: {
        title: 'Quitar {roles} de {who} en {path}',
        ours: 'Son los permisos del propio Quorum: los comandos que los necesitan fallarán.',
        above: 'En esta ruta se vuelven a aplicar los roles heredados: {roles}.',
        nothingLost: '{who} conserva los mismos privilegios por {roles}.',
        clickSelect: 'Datacenter → Permissions: selecciona la entrada {path}, {who}, {role}',
        clickRemove: 'Clic en «Remove», y confirma',
      },
      refusals: {
        'access-not-there': {
          says: '{who} no tiene esa entrada en {path}. Entradas de {who}: {there}.',
          hint: 'access list {who}',
        },
      },
    },
  },
  phrases: {
    en: ['(revoke|remove) proxmox (access|permissions)'],
    es: ['revocar acceso en proxmox'],
  },
  examples: [
    { say: 'access revoke ana@pve path:/vms/101', plans: 'access-change' },
    { say: 'access revoke ana@pve path:/vms/101 role:PVEVMAdmin', refuses: 'access-not-there' },
    { say: 'access revoke quorum@pve path:/', refuses: 'access-ours' },
    { say: 'access revoke ana@pve', asks: true },
  ],
  async plan({ args, proxmox, cluster, say, services, asker, signal }) {
    const { language } = asker
    const [facts, own, { nodes }] = await Promise.all([
      readAccess(proxmox, signal),
      services.ownTokens(cluster),
      proxmox.resources({ signal }),
    ])
    const subject = findSubject(args.who, facts)
    const { type, who } = subject
    const path = accessPath(args.path)
    const ownEntries = facts.acl.filter((entry) => entry.type === type && entry.who === who)
    const wanted = args.role?.trim().toLowerCase()
    const roles = ownEntries
      .filter((entry) => entry.path === path && (wanted === undefined || entry.role.toLowerCase() === wanted))
      .map(({ role }) => role)
    if (roles.length === 0) {
      const there = ownEntries.map((entry) => `${entry.role} (${entry.path})`).join(', ') || '-'
      throw new Refused('access-not-there', { who, path, there })
    }
    const change = { ...subject, path, roles, propagate: true, remove: true }
    const line = `access revoke ${who} path:${path}${args.role === undefined ? '' : ` role:${args.role}`}`
    refuseUnconfirmed(facts, change, { own: own.all, ours: args.ours, everything: false, line })
    const changes = difference(facts, change)
    const { before, after, loses } = changes
    const others = after.filter(({ from, group }) => from !== path || group !== undefined)
    return run(accessChange.job({ ...change, ours: args.ours }), {
      title: say('title', { who, roles: roles.join(', '), path }),
      node: someNode({ nodes }),
      shows: changeFields(change, changes, language),
      warnings: [
        ...(isOurs(subject, own.all, facts.groups) ? [say('ours')] : []),
        ...(others.length > 0 ? [say('above', { roles: describeRoles(others, language) })] : []),
        ...(loses.length === 0 && after.length > 0
          ? [say('nothingLost', { who, roles: describeRoles(after, language) })]
          : []),
        ...tokenWarnings(own.access, language),
      ],
      explain: {
        shell: [shellLine`pveum acl delete ${path} --${type}s ${who} --roles ${roles.join(',')}`],
        clicks: [...roles.map((role) => say('clickSelect', { path, who, role })), say('clickRemove')],
      },
      state: { before, after },
    })
  },
})
