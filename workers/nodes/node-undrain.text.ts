/** The texts of the `node-undrain` worker. */
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    steps: {
      restore: 'Enable failback',
      look: 'Find the guest',
      move: 'Migrate it back',
      moved: 'Wait until it has arrived',
      check: 'Check what has returned',
    },
    done: 'Node {node} is no longer drained',
    strings: {
      returned: 'Migrated back',
      away: '{name} ({sid}) was not migrated back: {why}. To try again: vm migrate {guest} {node}',
      elsewhere: 'it is not on the node',
      left: 'Failback is still disabled for {id}',
    },
    errors: {
      'comment-gone': {
        says: 'Somebody has changed the comment of {id} since the node was drained, so its failback was not changed.',
        hint: 'ha status',
      },
    },
  },
  es: {
    steps: {
      restore: 'Activar el failback',
      look: 'Buscar el guest',
      move: 'Migrarlo de vuelta',
      moved: 'Esperar a que llegue',
      check: 'Revisar qué volvió',
    },
    done: 'El nodo {node} ya no está vaciado',
    strings: {
      returned: 'De vuelta',
      away: '{name} ({sid}) no volvió: {why}. Para reintentar: vm migrate {guest} {node}',
      elsewhere: 'no está en el nodo',
      left: 'El failback sigue desactivado para {id}',
    },
    errors: {
      'comment-gone':
        'Alguien cambió el comentario de {id} después de vaciar el nodo, así que no se cambió su failback.',
    },
  },
})
