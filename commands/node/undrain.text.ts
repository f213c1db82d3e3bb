/** The texts, phrases and examples of `node undrain`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Use a drained node again, and migrate its guests back',
    act: 'Use [a node] again',
    aliases: [],
    args: { node: 'The node', migrate: 'false: guests stay where they are, unless HA fails them back' },
    strings: {
      title: 'Use node {node} again',
      titleRemoved: 'End the drain of the removed node {node}',
      failbacks: 'Failback enabled for',
      byHa: '{ids}. HA migrates back the guests that prefer this node.',
      kept: 'Failback stays disabled for {ids}, or HA would migrate guests there. To end that drain too: node undrain {node}',
      groupClick: 'Under Datacenter → HA → Groups edit {id}: clear "nofailback", and remove the note from the comment',
      migrateClick: 'Select {name} in the tree on the left, click "Migrate", and choose {node}',
      click: 'Under Datacenter → HA edit {id}: select "Failback", and remove the note from the comment',
    },
    errors: {
      'undrain-in-maintenance': {
        says: 'Node {node} is in maintenance mode, so its guests cannot return. First, on any node: ha-manager crm-command node-maintenance disable {node}',
        hint: 'node undrain {node}',
      },
      'not-drained': {
        says: 'Node {node} is not drained. Guests that left it in a failure return with another command.',
        hint: 'ha failback {node}',
      },
    },
  },
  es: {
    summary: 'Volver a usar un nodo vaciado y traer de vuelta sus guests',
    act: 'Volver a usar [un nodo]',
    aliases: ['reactivar'],
    args: { node: 'El nodo', migrate: 'false: los guests se quedan donde están, salvo que HA haga failback' },
    strings: {
      title: 'Volver a usar el nodo {node}',
      titleRemoved: 'Terminar el vaciado del nodo quitado {node}',
      failbacks: 'Failback activado para',
      byHa: '{ids}. HA trae de vuelta los guests que prefieren este nodo.',
      kept: 'El failback sigue desactivado para {ids}, o HA migraría guests allí. Para terminar también ese vaciado: node undrain {node}',
      groupClick: 'En Datacenter → HA → Groups edita {id}: desmarca «nofailback» y quita la nota del comentario',
      migrateClick: 'Selecciona {name} en el árbol de la izquierda, haz clic en «Migrate» y elige {node}',
      click: 'En Datacenter → HA edita {id}: marca «Failback» y quita la nota del comentario',
    },
    errors: {
      'undrain-in-maintenance':
        'El nodo {node} está en modo de mantenimiento, así que sus guests no pueden volver. Primero, en cualquier nodo: ha-manager crm-command node-maintenance disable {node}',
      'not-drained': 'El nodo {node} no está vaciado. Los guests que salieron por una falla vuelven con otro comando.',
    },
  },
})

export const phrases: Phrases = {
  en: [
    'undrain {node}',
    'node-maintenance disable {node}',
    '(end|exit|stop|finish|disable|remove from|take out of) maintenance (|mode) {node}',
    '(move|put|return) (the vms|everything) back to {node}',
    '({node} is|put {node}) back in service',
    'failback {node}',
  ],
  es: ['reactivar {node}', '(regresar|devolver) las máquinas a {node}', '(sacar de|terminar el) mantenimiento {node}'],
}

export const examples: Example[] = [{ input: 'node undrain pve3', refuses: 'not-drained' }]
