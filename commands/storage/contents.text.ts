/** The texts, phrases and examples of `storage contents`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'List the files and disks on a storage',
    act: 'List stored files',
    aliases: [],
    args: {
      storage: 'Storage. Default: all',
      node: 'Node that reads the storage',
      content: 'Only this content type',
    },
    strings: {
      title: '{storage}: {count} volumes',
      all: 'All storages',
      isos: '{storage}: {count} ISO images',
      fromIso: 'New VM from {name}',
      newVm: 'New VM',
      download: 'Download an ISO',
      volume: 'Volume',
      empty: 'This storage is empty.',
      lunsInUse: 'Proxmox does not list the LUNs of {storages} on which an LVM volume is in use.',
      more: 'Showing {shown} of {count}. To see fewer, add storage: or content:.',
      unread: 'Cannot be read now: {storages}',
    },
  },
  es: {
    summary: 'Listar los archivos y discos de un almacenamiento',
    act: 'Ver los archivos',
    aliases: ['contenido'],
    args: {
      storage: 'Almacenamiento. Por defecto: todos',
      node: 'Nodo que lee el almacenamiento',
      content: 'Solo este tipo de contenido',
    },
    strings: {
      title: '{storage}: {count} volúmenes',
      all: 'Todos los almacenamientos',
      isos: '{storage}: {count} imágenes ISO',
      fromIso: 'Nueva VM desde {name}',
      newVm: 'Nueva VM',
      download: 'Descargar una ISO',
      volume: 'Volumen',
      empty: 'Está vacío.',
      lunsInUse: 'Proxmox no lista las LUN de {storages} que tienen un volumen LVM en uso.',
      more: 'Se muestran {shown} de {count}. Para ver menos, agrega storage: o content:.',
      unread: 'No se puede leer ahora: {storages}',
    },
  },
})

export const phrases: Phrases = {
  en: [
    ['(isos|which isos do we have|isos on {storage})', 'content:iso'],
    ['show {system}', 'content:iso of:{system}'],
    '(contents of|list|what is on|what is stored on|what is in) {storage}',
    'storage (contents|list {storage})',
  ],
  es: [['qué isos hay', 'content:iso'], 'qué hay en {storage}'],
}

export const examples: Example[] = [
  { input: 'storage contents', answers: true },
  { input: 'storage contents NASAccess content:iso', answers: true },
  { input: 'storage contents local node:pve2', answers: true },
  { input: 'storage contents NASAcess', refuses: 'no-storage-near' },
]
