/** The texts, phrases and examples of `storage show`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Show a storage: its settings, the nodes that can use it, and its guests',
    act: 'Show [a storage]',
    aliases: [],
    args: { storage: 'Name of the storage' },
    strings: {
      title: 'Storage {storage} ({type}): {nodes}',
      offText: 'No guest can use it. To enable it: storage update {storage} disabled:false',
      shared: 'Shared',
      users: 'Used by',
      nobody: 'no guest',
      nobodyKnown: 'none of the guests that could be read',
      unread: 'These guests could not be read, because their node does not answer, and may use it too. {guests}.',
    },
  },
  es: {
    summary: 'Mostrar un almacenamiento: sus ajustes, los nodos que pueden usarlo y sus guests',
    act: 'Ver [un almacenamiento]',
    aliases: ['ver', 'mostrar'],
    args: { storage: 'Nombre del almacenamiento' },
    strings: {
      title: 'Almacenamiento {storage} ({type}): {nodes}',
      offText: 'Ningún guest puede usarlo. Para activarlo: storage update {storage} disabled:false',
      shared: 'Compartido',
      users: 'Usado por',
      nobody: 'ningún guest',
      nobodyKnown: 'ninguno de los guests que se pudieron leer',
      unread: 'Estos guests no se pudieron leer porque su nodo no responde, y también podrían usarlo. {guests}.',
    },
  },
})

export const phrases: Phrases = {
  en: ['{storage}', '(how full is|space on|usage of) {storage}'],
  es: ['cuánto espacio queda en {storage}'],
}

export const examples: Example[] = [
  { input: 'storage show NASAccess', answers: true },
  { input: 'storage show local-lvm', answers: true },
  { input: 'storage show NASAcess', refuses: 'no-storage-near' },
]
