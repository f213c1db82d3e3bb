/** The texts, phrases and examples of `storage delete`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Delete a file or an unused disk from a storage',
    act: 'Delete [a volume]',
    aliases: [],
    args: {
      volume: 'Volume, as in `storage contents`: NASAccess:iso/old.iso',
      node: 'Node, for a storage that is not shared',
      unprotect: 'Delete a backup even if it is protected',
    },
    strings: {
      title: 'Delete {volid} ({size})',
      forGood: 'This cannot be undone.',
      protected: 'This backup is protected. Its protection is removed first.',
      clickMenu: 'Select storage {storage} under node {node}, select {name}, click "Remove"',
    },
    errors: {
      'bad-volume': {
        says: '"{given}" is not a volume. It starts with the storage: NASAccess:iso/old.iso.',
        hint: 'storage contents',
      },
      'no-volume': { says: '{volid} does not exist on any node that is online.', hint: 'storage contents {storage}' },
      'no-volume-near': { says: '{volid} does not exist. Did you mean {near}?', hint: 'storage contents {storage}' },
      'which-node': { says: 'Several nodes have {volid}: {nodes}.', hint: 'storage delete {volid} node:{first}' },
    },
  },
  es: {
    summary: 'Borrar un archivo o un disco sin uso de un almacenamiento',
    act: 'Eliminar [un volumen]',
    aliases: ['eliminar', 'borrar'],
    args: {
      volume: 'Volumen, como en `storage contents`: NASAccess:iso/viejo.iso',
      node: 'Nodo, si el almacenamiento no es compartido',
      unprotect: 'Borrar un respaldo aunque esté protegido',
    },
    strings: {
      title: 'Borrar {volid} ({size})',
      forGood: 'Esto no se puede deshacer.',
      protected: 'Este respaldo está protegido. Primero se quita su protección.',
      clickMenu: 'Selecciona el almacenamiento {storage} bajo el nodo {node}, selecciona {name}, clic en «Remove»',
    },
    errors: {
      'bad-volume': '«{given}» no es un volumen. Empieza con el almacenamiento: NASAccess:iso/viejo.iso.',
      'no-volume': '{volid} no existe en ningún nodo que esté en línea.',
      'no-volume-near': '{volid} no existe. ¿Quisiste decir {near}?',
      'which-node': 'Varios nodos tienen {volid}: {nodes}.',
    },
  },
})

export const phrases: Phrases = {
  en: ['delete {iso}', 'delete an iso'],
  es: ['borrar {iso}'],
}

export const examples: Example[] = [
  { input: 'storage delete NASAccess:iso/ubuntu-24.04.iso', plans: 'storage-delete' },
  { input: 'storage delete NASAccess:iso/ubuntu-24.04.is', refuses: 'no-volume-near' },
  { input: 'storage delete local:iso/alpine-virt-3.22.iso node:pve2', plans: 'storage-delete' },
  { input: 'storage delete local:iso/alpine-virt-3.22.iso', refuses: 'which-node' },
  { input: 'storage delete local-lvm:base-9000-disk-0', refuses: 'volume-of-guest' },
  {
    input: 'storage delete NASAccess:backup/vzdump-qemu-900-2025_01_31-02_00_00.vma.zst unprotect:true',
    refuses: 'no-volume',
  },
  { input: 'storage delete old.iso', refuses: 'bad-volume' },
  { input: 'storage delete NASAccess:iso/nothing-of-the-kind', refuses: 'no-volume' },
]
