/** The texts, phrases and examples of `storage remove`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Remove a storage from the cluster; its data is kept',
    act: 'Remove a storage',
    aliases: [],
    args: { storage: 'Name of the storage' },
    strings: {
      title: 'Remove storage {storage} from the cluster',
      stays: 'The data on it is not deleted. Nodes may keep it mounted until they reboot.',
      clickMenu: 'Datacenter → Storage → select {storage} → Remove',
    },
    errors: {
      'is-base': {
        says: 'Storage {used} uses {storage} as its base. Remove {used} first.',
        hint: 'storage remove {used}',
      },
    },
  },
  es: {
    summary: 'Quitar un almacenamiento del clúster; sus datos se conservan',
    act: 'Quitar almacenamiento',
    aliases: ['quitar'],
    args: { storage: 'Nombre del almacenamiento' },
    strings: {
      title: 'Quitar el almacenamiento {storage} del clúster',
      stays: 'Los datos que contiene no se borran. Los nodos pueden tenerlo montado hasta que se reinicien.',
      clickMenu: 'Datacenter → Storage → selecciona {storage} → Remove',
    },
    errors: {
      'is-base': 'El almacenamiento {used} usa {storage} como base. Quita primero {used}.',
    },
  },
})

export const phrases: Phrases = {
  en: ['(remove|detach) the storage {storage}'],
  es: ['quitar el almacenamiento {storage}'],
}

export const examples: Example[] = [
  { input: 'storage remove NASAccess', plans: 'storage-remove' },
  { input: 'storage remove NASAcess', refuses: 'no-storage-near' },
  { input: 'storage remove local-lvm', refuses: 'storage-used' },
]
