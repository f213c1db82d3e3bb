/** The texts of the `node-drain` worker. */
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    steps: {
      mark: 'Mark the node as drained',
      failbacks: 'Disable failback',
      look: 'Find the guest',
      move: 'Migrate it',
      moved: 'Wait until it has arrived',
      check: 'Check what is left',
    },
    done: 'Node {node}: {moved} guests migrated, {left} left',
    strings: {
      left: '{name} ({sid}) was not migrated: {why}',
      still: 'it is still on the node',
      failbackLeft: 'Failback is disabled for {id}. To enable it again: node undrain {node}',
    },
  },
  es: {
    steps: {
      mark: 'Marcar el nodo como vaciado',
      failbacks: 'Desactivar el failback',
      look: 'Buscar el guest',
      move: 'Migrarlo',
      moved: 'Esperar a que llegue',
      check: 'Revisar qué queda',
    },
    done: 'Nodo {node}: {moved} guests migrados, {left} se quedan',
    strings: {
      left: '{name} ({sid}) no se migró: {why}',
      still: 'sigue en el nodo',
      failbackLeft: 'El failback está desactivado para {id}. Para activarlo otra vez: node undrain {node}',
    },
  },
})
