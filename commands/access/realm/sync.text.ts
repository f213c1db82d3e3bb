/** The texts, phrases and examples of `access realm sync`. */
import { syncText } from '../../../src/cluster/access/sync-plan.ts'
import type { Example, Phrases } from '../../../src/core/command.ts'
import { defineTexts } from '../../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Synchronize the accounts of a realm, as shown by `access realm test`',
    act: 'Sync [a realm]',
    aliases: [],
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
    aliases: ['sincronizar'],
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
})

export const phrases: Phrases = {
  en: ['sync (ldap|users|active directory)'],
  es: ['sincronizar usuarios'],
}

export const examples: Example[] = [
  { input: 'access realm sync campus', refuses: 'realm-look-first' },
  { input: 'access realm sync campus seen:1k2j3h4g5f', plans: 'realm-sync' },
]
