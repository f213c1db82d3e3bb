/** The texts of the `realm-sync` worker. */
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    steps: {
      test: 'Test the sync',
      judge: 'Check the changes',
      sync: 'Synchronize',
      check: 'Verify the result',
    },
    done: 'Realm {realm}: {what}',
    strings: {
      would: '{adds} would be added, {removes} removed, {keeps} kept. Nothing was changed',
      did: '{adds} added, {removes} removed, {keeps} kept',
      regrouped: '{accounts}. Users whose groups changed: {userCount}',
      skippedGroups: 'Skipped groups',
      skippedUsers: 'Skipped users',
      skippedWhy: 'Proxmox does not accept these names, for example because of a space: {names}',
      comes: 'Added',
      goes: 'Removed',
      rights: 'Lose their permissions',
      overwritten: 'Overwritten',
      next: 'To synchronize',
      disabled: 'New users cannot log in until somebody enables them.',
    },
    errors: {
      'realm-changed': {
        says: 'The directory of {realm} has changed since the test ({adds} would be added, {removes} removed), so nothing was synchronized.',
        hint: 'access realm test {realm}{more}',
      },
      'realm-ours': {
        says: 'The sync would remove {who}, an account of Quorum itself, so nothing was changed.',
        hint: 'access realm test {realm}',
      },
      'realm-still-there': {
        says: 'The sync ended without an error, but {who} was not removed.',
        hint: 'access list',
      },
      'realm-not-there': {
        says: 'The sync ended without an error, but {who} is not among the users.',
        hint: 'access list',
      },
    },
  },
  es: {
    steps: {
      test: 'Probar la sincronización',
      judge: 'Revisar los cambios',
      sync: 'Sincronizar',
      check: 'Verificar el resultado',
    },
    done: 'Dominio {realm}: {what}',
    strings: {
      would: 'se agregarían {adds}, se eliminarían {removes}, se conservan {keeps}. No se cambió nada',
      did: '{adds} agregados, {removes} eliminados, {keeps} conservados',
      regrouped: '{accounts}. Usuarios cuyos grupos cambiaron: {userCount}',
      skippedGroups: 'Grupos omitidos',
      skippedUsers: 'Usuarios omitidos',
      skippedWhy: 'Proxmox no acepta estos nombres, por ejemplo por un espacio: {names}',
      comes: 'Agregados',
      goes: 'Eliminados',
      rights: 'Pierden sus permisos',
      overwritten: 'Sobrescritos',
      next: 'Para sincronizar',
      disabled: 'Los usuarios nuevos no pueden iniciar sesión hasta que alguien los habilite.',
    },
    errors: {
      'realm-changed':
        'El directorio de {realm} cambió después de la prueba (se agregarían {adds}, se eliminarían {removes}), así que no se sincronizó nada.',
      'realm-ours': 'La sincronización eliminaría {who}, una cuenta del propio Quorum, así que no se cambió nada.',
      'realm-still-there': 'La sincronización terminó sin error, pero no se eliminó {who}.',
      'realm-not-there': 'La sincronización terminó sin error, pero {who} no está entre los usuarios.',
    },
  },
})
