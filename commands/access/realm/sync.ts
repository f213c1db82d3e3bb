/**
 * The `access realm sync` command, which imports the users and groups of a directory (Active Directory or LDAP) into
 * Proxmox.
 *
 * A sync can delete accounts along with all their permissions, so it takes two commands. First, `access realm test`
 * does a dry run and shows the changes with an ID. The user then passes that ID to this command as `seen:`. The worker,
 * workers/access/realm-sync.ts, repeats the dry run and only syncs if the changes are still the same.
 */
import { z } from 'zod'
import { tokenWarnings } from '../../../src/cluster/access/describe.ts'
import { syncArgs } from '../../../src/cluster/access/realms.ts'
import { planSync, syncText } from '../../../src/cluster/access/sync-plan.ts'
import { defineCommand, planJob } from '../../../src/core/command.ts'
import { readPermissions } from '../../../src/core/permissions.ts'
import { arg } from '../../../src/core/values/args.ts'
import realmSync from '../../../workers/access/realm-sync.ts'

export default defineCommand({
  aliases: { es: ['sincronizar'] },
  role: 'admin',
  risk: 'endangers',
  subjects: { changes: ['realm:{realm}'] },
  approval: 'access',
  permissions: [readPermissions.nodes, { path: '/access', privileges: ['Sys.Audit'] }],
  args: z.object({
    realm: arg.text(),
    seen: arg.text().optional(),
    remove: arg.boolean().default(false),
    enable: arg.boolean().default(true),
  }),
  positionals: ['realm'],
  text: {
    en: {
      summary: 'Synchronize the accounts of a realm, as shown by `access realm test`',
      act: 'Sync [a realm]',
      args: { ...syncText.en.args, seen: 'Id of the changes, from `access realm test`' },
      strings: {
        title: 'Synchronize realm {realm} (changes {seen})',
        seen: 'Changes',
        seenText: '{seen}, as shown by `access realm test`',
        removes:
          'Users that are no longer in the directory lose their account and all permissions. This cannot be undone.',
        rightless: 'New users have only the permissions of their groups. To give more: access grant.',
      },
      errors: {
        'realm-look-first': {
          says: 'The id of the changes is missing. Check first which users would be added and removed.',
          hint: 'access realm test {realm}{more}',
        },
      },
    },
    es: {
      summary: 'Sincronizar las cuentas de un dominio, como las mostró `access realm test`',
      act: 'Sincronizar [un dominio]',
      args: { ...syncText.es.args, seen: 'Id de los cambios, de `access realm test`' },
      strings: {
        title: 'Sincronizar el dominio {realm} (cambios {seen})',
        seen: 'Cambios',
        seenText: '{seen}, como los mostró `access realm test`',
        removes:
          'Los usuarios que ya no están en el directorio pierden su cuenta y todos sus permisos. Esto no se puede deshacer.',
        rightless: 'Los usuarios nuevos solo tienen los permisos de sus grupos. Para dar más: access grant.',
      },
      errors: {
        'realm-look-first': 'Falta el id de los cambios. Revisa primero qué usuarios se agregarían y se eliminarían.',
      },
    },
  },
  phrases: {
    en: ['sync (ldap|users|active directory)'],
    es: ['sincronizar usuarios'],
  },
  examples: [
    { input: 'access realm sync campus', refuses: 'realm-look-first' },
    { input: 'access realm sync campus seen:1k2j3h4g5f', plans: 'realm-sync' },
  ],
  async plan({ translate, userError, ...context }) {
    const { args, cluster, services, caller } = context
    const { remove, enable, seen } = args
    // `planSync` finds the realm and builds the parts of the plan that a sync has in common with a test.
    const [{ realm, ...plan }, quorumTokens] = await Promise.all([
      planSync(context, { dry: false }),
      services.ownTokens(cluster),
    ])
    if (seen === undefined) throw userError('realm-look-first', { realm, more: syncArgs(args) })

    const warnings = [
      syncText[caller.language].members,
      translate('rightless'),
      ...tokenWarnings(quorumTokens.access, caller.language),
    ]
    if (remove) warnings.unshift(translate('removes'))

    return planJob(realmSync.job({ realm, node: plan.node, remove, enable, seen }), {
      ...plan,
      title: translate('title', { realm, seen }),
      fields: [...plan.fields, { name: translate('seen'), value: translate('seenText', { seen }) }],
      warnings,
    })
  },
})
