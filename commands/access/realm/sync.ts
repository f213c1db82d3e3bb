import { z } from 'zod'
import { tokenWarnings } from '../../../src/cluster/access/describe.ts'
import { syncArgs } from '../../../src/cluster/access/realms.ts'
import { planSync, syncText } from '../../../src/cluster/access/sync-plan.ts'
import { defineCommand, run } from '../../../src/core/command.ts'
import { Refused } from '../../../src/core/errors.ts'
import { reads } from '../../../src/core/needs.ts'
import { arg } from '../../../src/core/values/args.ts'
import realmSync from '../../../workers/access/realm-sync.ts'

/**
 * Synchronizes a realm. It needs the id of the changes from `access realm test`, so that nobody applies changes unseen.
 */
export default defineCommand({
  aliases: { es: ['sincronizar'] },
  role: 'admin',
  risk: 'endangers',
  approval: 'access',
  needs: [reads.nodes, { path: '/access', privileges: ['Sys.Audit'] }],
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
      args: { ...syncText.en.args, seen: 'Id of the changes, from `access realm test`' },
      words: {
        title: 'Synchronize realm {realm} (changes {seen})',
        seen: 'Changes',
        seenText: '{seen}, as shown by `access realm test`. Nothing else is changed',
        removes:
          'Users that are no longer in the directory lose their account and all permissions. This cannot be undone.',
        rightless: 'New users have no permissions until somebody gives them or their group a role: access grant.',
      },
      refusals: {
        'realm-look-first': {
          says: 'The id of the changes is missing. Check first which users would be added and removed.',
          hint: 'access realm test {realm}{more}',
        },
      },
    },
    es: {
      summary: 'Sincronizar las cuentas de un dominio, como las mostró `access realm test`',
      args: { ...syncText.es.args, seen: 'Id de los cambios, de `access realm test`' },
      words: {
        title: 'Sincronizar el dominio {realm} (cambios {seen})',
        seen: 'Cambios',
        seenText: '{seen}, como los mostró `access realm test`. No se cambia nada más',
        removes:
          'Los usuarios que ya no están en el directorio pierden su cuenta y todos sus permisos. Esto no se puede deshacer.',
        rightless:
          'Los usuarios nuevos no tienen permisos hasta que alguien les dé un rol, a ellos o a su grupo: access grant.',
      },
      refusals: {
        'realm-look-first': {
          says: 'Falta el id de los cambios. Revisa primero qué usuarios se agregarían y se eliminarían.',
          hint: 'access realm test {realm}{more}',
        },
      },
    },
  },
  phrases: {
    en: ['sync (ldap|users|active directory)'],
    es: ['sincronizar usuarios'],
  },
  examples: [
    { say: 'access realm sync campus', refuses: 'realm-look-first' },
    { say: 'access realm sync campus seen:1k2j3h4g5f', plans: 'realm-sync' },
  ],
  async plan({ say, ...context }) {
    const { args, cluster, services, asker } = context
    const { remove, enable, seen } = args
    const [{ realm, ...plan }, quorumTokens] = await Promise.all([
      planSync(context, { dry: false }),
      services.ownTokens(cluster),
    ])
    if (seen === undefined) throw new Refused('realm-look-first', { realm, more: syncArgs(args) })

    const warnings = [say('rightless'), ...tokenWarnings(quorumTokens.access, asker.language)]
    if (remove) warnings.unshift(say('removes'))

    return run(realmSync.job({ realm, node: plan.node, remove, enable, seen }), {
      ...plan,
      title: say('title', { realm, seen }),
      shows: [...plan.shows, { name: say('seen'), value: say('seenText', { seen }) }],
      warnings,
    })
  },
})
