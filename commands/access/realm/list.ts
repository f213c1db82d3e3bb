/**
 * The `access realm list` command, which lists Proxmox's authentication realms (the sources of its user accounts) and
 * how many users each has. For Active Directory and LDAP, it also points out unencrypted or unverified connections.
 */
import { z } from 'zod'
import { answer, defineCommand } from '../../../src/core/command.ts'
import { describeHiddenEntries } from '../../../src/core/evidence/hidden-lists.ts'
import { examples, phrases, text } from './list.text.ts'

export default defineCommand({
  role: 'admin',
  risk: 'reads',
  permissions: [{ path: '/access', privileges: ['Sys.Audit'] }],
  args: z.object({}),
  text,
  phrases,
  examples,
  async plan({ proxmox, translate, strings, caller, signal }) {
    const { labels } = strings
    // `hiddenFields` holds a warning if our API token can't see all users.
    const [realms, users, hiddenFields] = await Promise.all([
      proxmox.accessRealms({ signal }),
      proxmox.users({ signal }),
      describeHiddenEntries({ proxmox, caller, signal }, ['users']),
    ])

    function describeConnection({ mode, secure, verify }: Awaited<ReturnType<typeof proxmox.realmOptions>>): string {
      // A realm without `mode` uses the `secure` flag to select LDAPS.
      const protocol = mode ?? (secure === '1' ? 'ldaps' : 'ldap')
      if (protocol === 'ldap') return translate('open', { way: protocol })
      return verify === '1' ? protocol : translate('unverified', { way: protocol })
    }

    const rows = await Promise.all(
      realms.map(async ({ realm, type, isDefault, comment }) => {
        const options = await proxmox.realmOptions(realm, { signal })
        const userCount = users.filter(({ id }) => id.endsWith(`@${realm}`)).length
        const servers = [options.server1, options.server2].filter(Boolean).join(', ')
        return [
          isDefault ? translate('standard', { realm }) : realm,
          type,
          servers || '–',
          type === 'ad' || type === 'ldap' ? describeConnection(options) : '–',
          String(userCount),
          comment ?? '',
        ]
      }),
    )

    const columns = [
      translate('realm'),
      labels.type,
      translate('server'),
      translate('way'),
      translate('users'),
      translate('comment'),
    ]
    rows.sort(([a], [b]) => a!.localeCompare(b!))
    const card = { title: translate('title', { count: rows.length }), table: { columns, rows } }
    return answer(hiddenFields.length > 0 ? { ...card, fields: hiddenFields } : card)
  },
})
