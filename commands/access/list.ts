import { z } from 'zod'
import { describeRoles } from '../../src/cluster/access/describe.ts'
import { accessPath, findSubject, isOurs, readAccess, rolesOn } from '../../src/cluster/access/granting.ts'
import { arg } from '../../src/core/args.ts'
import { answer, defineCommand } from '../../src/core/command.ts'

/** More rows are hard to read in a chat. */
const most = 40

export default defineCommand({
  aliases: { es: ['listar'] },
  role: 'admin',
  risk: 'reads',
  needs: [{ path: '/access', privileges: ['Sys.Audit'] }],
  args: z.object({ who: arg.text().optional(), path: arg.text().optional() }),
  positionals: ['who'],
  text: {
    en: {
      summary: 'List who has which role on which path',
      args: { who: 'User, group or token', path: 'Only this path' },
      words: {
        title: 'Permissions: {count}',
        titleOf: 'Permissions of {who}: {count}',
        none: 'No entries. The token `read` may lack the privilege to see them.',
        noneOf: '{who} has no entry.',
        path: 'Path',
        who: 'Who',
        below: 'Below it too',
        ours: '{who} (Quorum itself)',
        more: '{count} more. To see those of one person: access list NAME',
        holds: 'Roles on {path}',
      },
    },
    es: {
      summary: 'Listar quién tiene qué rol en qué ruta',
      args: { who: 'Usuario, grupo o token', path: 'Solo esta ruta' },
      words: {
        title: 'Permisos: {count}',
        titleOf: 'Permisos de {who}: {count}',
        none: 'No hay entradas. Quizá al token `read` le falta el privilegio para verlas.',
        noneOf: '{who} no tiene ninguna entrada.',
        path: 'Ruta',
        who: 'Quién',
        below: 'También debajo',
        ours: '{who} (el propio Quorum)',
        more: '{count} más. Para ver las de una persona: access list NOMBRE',
        holds: 'Roles en {path}',
      },
    },
  },
  phrases: {
    en: ['who has access', 'proxmox (permissions|users)', 'pveum', 'acl'],
    es: ['quién tiene acceso'],
  },
  examples: [
    { say: 'access list', answers: true },
    { say: 'access list ana@pve path:/pool/web', answers: true },
    { say: 'access list nobody@pve', refuses: 'access-who' },
    { say: 'access list path:/nowhere', refuses: 'access-path' },
  ],
  async plan({ args, proxmox, cluster, say, services, asker, signal }) {
    const { labels, say: shared } = services.words[asker.language]
    const [facts, own] = await Promise.all([readAccess(proxmox, signal), services.ownTokens(cluster)])
    const subject = args.who === undefined ? undefined : findSubject(args.who, facts)
    const path = args.path === undefined ? undefined : accessPath(args.path)
    const entries = facts.acl
      .filter((entry) => subject === undefined || (entry.type === subject.type && entry.who === subject.who))
      .filter((entry) => subject !== undefined || path === undefined || entry.path === path)
      .sort((a, b) => a.path.localeCompare(b.path) || a.who.localeCompare(b.who))
    const named = ({ type, who }: (typeof entries)[number]) =>
      isOurs({ type, who }, own.all, facts.groups) ? say('ours', { who }) : who
    const rows = entries
      .slice(0, most)
      .map((entry) => [entry.path, named(entry), entry.role, entry.propagate ? shared.yes : shared.no])
    const held = subject && path !== undefined ? rolesOn(facts, subject, path) : undefined
    const who = subject?.who
    return answer({
      title:
        who === undefined ? say('title', { count: entries.length }) : say('titleOf', { who, count: entries.length }),
      ...(rows.length > 0
        ? { table: { columns: [say('path'), say('who'), labels.role, say('below')], rows } }
        : { text: who === undefined ? say('none') : say('noneOf', { who }) }),
      fields: [
        ...(held ? [{ name: say('holds', { path }), value: describeRoles(held, asker.language) }] : []),
        ...(entries.length > most ? [{ name: '…', value: say('more', { count: entries.length - most }) }] : []),
      ],
    })
  },
})
