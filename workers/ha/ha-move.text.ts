/** The texts of the `ha-move` worker. */
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    steps: { ask: 'Send the request to HA', taken: 'Wait until HA begins', moved: 'Wait until it has ended' },
    done: '{title} is on {node}',
    strings: {
      wasOn: 'Before',
      along: 'Migrated with it',
      movedOn: '{name} was migrated to {target}, and HA moved it on to {node}. See: why {guest}',
      left: '{name} is on {node} ({state})',
    },
    errors: {
      'was-blocked': {
        says: 'HA does not migrate {name} to {target}: {blocking} is there, and a rule keeps them apart.',
        hint: 'ha rules',
      },
      'not-taken': {
        says: 'HA did not begin to migrate {name} to {target}. It drops requests that it cannot fulfil and says so only in its log.',
        hint: 'why {guest}',
      },
      'move-failed': {
        says: 'The migration of {name} to {target} failed. {name} is on {node}.',
        hint: 'why {guest}',
      },
      'ha-move-fails': { says: '{failure}', hint: 'why {guest}' },
      'in-error': { says: 'HA has {name} in state error.', hint: 'why {guest}' },
      'still-moving': { says: '{name} is still migrating to {target}.', hint: 'why {guest}' },
    },
  },
  es: {
    steps: { ask: 'Enviar la solicitud a HA', taken: 'Esperar a que HA empiece', moved: 'Esperar a que termine' },
    done: '{title} está en {node}',
    strings: {
      wasOn: 'Antes',
      along: 'Migraron también',
      movedOn: '{name} se migró a {target} y HA lo movió después a {node}. Mira: why {guest}',
      left: '{name} está en {node} ({state})',
    },
    errors: {
      'was-blocked': 'HA no migra {name} a {target}: ahí está {blocking}, y una regla las mantiene separadas.',
      'not-taken':
        'HA no empezó a migrar {name} a {target}. Descarta las solicitudes que no puede cumplir y solo lo dice en su registro.',
      'move-failed': 'La migración de {name} a {target} falló. {name} está en {node}.',
      'ha-move-fails': '{failure}',
      'in-error': 'HA tiene {name} en estado de error.',
      'still-moving': '{name} todavía está migrando a {target}.',
    },
  },
})
