/** The texts and examples of `storage update`. */

import type { Example } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Change the content types, nodes or state of a storage',
    act: 'Change [a storage]',
    aliases: [],
    args: {
      storage: 'Name of the storage',
      content: 'All its content types: iso, vztmpl, import, backup, snippets, images, rootdir, none',
      nodes: 'Only on these nodes; all: on every node',
      shared: 'Whether all nodes access the same data (LVM, directory)',
      disabled: 'true: disable it; false: enable it',
    },
    strings: {
      title: 'Change storage {storage} ({type})',
      same: 'Storage {storage} already has these settings',
      all: 'all',
      sharedOnly:
        'This setting does not share any data by itself. If each node has its own disks, guests find no disk after a migration.',
      sharedNoMore: 'HA can no longer recover guests with a disk on it on other nodes.',
      clickMenu: 'Datacenter → Storage → select {storage} → Edit',
      clickSet: 'Set {fields}, click "OK"',
    },
    errors: {
      'nothing-given': {
        says: 'Nothing to change: give at least one setting.',
        hint: 'storage update {storage} content:iso,vztmpl   # or nodes:, shared:, disabled:',
      },
      'shared-by-type': {
        says: 'The type {type} defines whether the storage is shared, so this cannot be changed.',
        hint: 'storage list',
      },
    },
  },
  es: {
    summary: 'Cambiar los tipos de contenido, los nodos o el estado de un almacenamiento',
    act: 'Cambiar [almacenamiento]',
    aliases: ['actualizar'],
    args: {
      storage: 'Nombre del almacenamiento',
      content: 'Todos sus tipos de contenido: iso, vztmpl, import, backup, snippets, images, rootdir, none',
      nodes: 'Solo en estos nodos; all: en todos',
      shared: 'Si todos los nodos acceden a los mismos datos (LVM, directorio)',
      disabled: 'true: desactivarlo; false: activarlo',
    },
    strings: {
      title: 'Cambiar el almacenamiento {storage} ({type})',
      same: 'El almacenamiento {storage} ya tiene estos ajustes',
      all: 'todos',
      sharedOnly:
        'Este ajuste no comparte datos por sí solo. Si cada nodo tiene sus propios discos, los guests no encuentran su disco después de migrar.',
      sharedNoMore: 'HA ya no puede recuperar en otros nodos los guests con un disco ahí.',
      clickMenu: 'Datacenter → Storage → selecciona {storage} → Edit',
      clickSet: 'Pon {fields}, clic en «OK»',
    },
    errors: {
      'nothing-given': {
        says: 'No hay nada que cambiar: indica al menos un ajuste.',
        hint: 'storage update {storage} content:iso,vztmpl   # o nodes:, shared:, disabled:',
      },
      'shared-by-type': 'El tipo {type} define si el almacenamiento es compartido, así que esto no se puede cambiar.',
    },
  },
})

export const examples: Example[] = [
  { input: 'storage update NASAccess content:iso,vztmpl', plans: 'storage-update' },
  { input: 'storage update NASAccess nodes:pve1,pve2', plans: 'storage-update' },
  { input: 'storage update NASAccess nodes:all', answers: true },
  { input: 'storage update NASAccess', refuses: 'nothing-given' },
  { input: 'storage update NASAccess content:isos', refuses: 'unknown-content' },
  { input: 'storage update NASAccess shared:false', refuses: 'shared-by-type' },
  { input: 'storage update local-lvm disabled:true', refuses: 'storage-used' },
  { input: 'storage update NASAcess disabled:true', refuses: 'no-storage-near' },
]
