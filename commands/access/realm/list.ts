import { z } from 'zod'
import { answer, defineCommand } from '../../../src/core/command.ts'

export default defineCommand({
  aliases: { es: ['listar'] },
  role: 'admin',
  risk: 'reads',
  needs: [{ path: '/access', privileges: ['Sys.Audit'] }],
  args: z.object({}),
  text: {
    en: {
      summary: 'List the authentication realms',
      args: {},
      words: {
        title: 'Realms: {count}',
        realm: 'Realm',
        server: 'Server',
        way: 'Connection',
        users: 'Users',
        comment: 'Comment',
        standard: '{realm} (default)',
        open: '{way}: passwords are not encrypted',
        unverified: '{way}, certificate not verified',
      },
    },
    es: {
      summary: 'Listar los dominios de autenticación',
      args: {},
      words: {
        title: 'Dominios de autenticación: {count}',
        realm: 'Dominio',
        server: 'Servidor',
        way: 'Conexión',
        users: 'Usuarios',
        comment: 'Comentario',
        standard: '{realm} (por defecto)',
        open: '{way}: las contraseñas van sin cifrar',
        unverified: '{way}, certificado sin verificar',
      },
    },
  },
  phrases: {
    en: ['realms', 'ldap'],
    es: ['dominios de autenticación'],
  },
  examples: [{ say: 'access realm list', answers: true }],
  async plan({ proxmox, say, services, asker, signal }) {
    const { labels } = services.words[asker.language]
    const [realms, users] = await Promise.all([proxmox.accessRealms({ signal }), proxmox.users({ signal })])

    function describeConnection({ mode, secure, verify }: Awaited<ReturnType<typeof proxmox.realmOptions>>): string {
      const protocol = mode ?? (secure === '1' ? 'ldaps' : 'ldap')
      if (protocol === 'ldap') return say('open', { way: protocol })
      return verify === '1' ? protocol : say('unverified', { way: protocol })
    }

    const rows = await Promise.all(
      realms.map(async ({ realm, type, isDefault, comment }) => {
        const options = await proxmox.realmOptions(realm, { signal })
        const count = users.filter(({ id }) => id.endsWith(`@${realm}`)).length
        const servers = [options.server1, options.server2].filter(Boolean).join(', ')
        return [
          isDefault ? say('standard', { realm }) : realm,
          type,
          servers || '–',
          type === 'ad' || type === 'ldap' ? describeConnection(options) : '–',
          String(count),
          comment ?? '',
        ]
      }),
    )

    const columns = [say('realm'), labels.type, say('server'), say('way'), say('users'), say('comment')]
    rows.sort(([a], [b]) => a!.localeCompare(b!))
    return answer({ title: say('title', { count: rows.length }), table: { columns, rows } })
  },
})
