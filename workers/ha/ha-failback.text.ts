/** The texts of the `ha-failback` worker. */
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    steps: {
      look: 'Find the guest',
      move: 'Migrate it back',
      moved: 'Wait until it has arrived',
      check: 'Check what has returned',
    },
    done: 'Moved back: {count} of {total} guests',
    strings: {
      backOn: 'Back on {node}',
      away: '{name} ({sid}) was not migrated back: {why}. To try again: vm migrate {guest} {node}',
      elsewhere: 'it is not on the node',
      leftBack: 'Back on their nodes: {names}',
      leftAway: 'Not back: {names}. A migration that HA has begun goes on.',
    },
    errors: {
      'none-returned': { says: 'No guest was moved back.\n{reasons}', hint: 'ha status' },
    },
  },
  es: {
    steps: {
      look: 'Buscar el guest',
      move: 'Migrarlo de vuelta',
      moved: 'Esperar a que llegue',
      check: 'Revisar qué volvió',
    },
    done: 'De vuelta: {count} de {total} guests',
    strings: {
      backOn: 'De vuelta en {node}',
      away: '{name} ({sid}) no volvió: {why}. Para reintentar: vm migrate {guest} {node}',
      elsewhere: 'no está en el nodo',
      leftBack: 'De vuelta en sus nodos: {names}',
      leftAway: 'Sin volver: {names}. Una migración que HA ya empezó continúa.',
    },
    errors: {
      'none-returned': 'Ningún guest volvió.\n{reasons}',
    },
  },
})
