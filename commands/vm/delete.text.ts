/** The texts, phrases and examples of `vm delete`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Delete a VM or container and its disks',
    act: 'Delete [a guest]',
    aliases: [],
    args: { guest: 'Name or VMID' },
    strings: {
      title: 'Delete {guest} and its disks',
      running: 'Deleting {guest}',
      disks: 'Disks to delete',
      noDisks: 'none',
      kept: 'Not deleted, the data stays',
      ownerUnknown: 'Deleted if this guest owns them',
      forGood: 'This cannot be undone. Backups are kept.',
      settings: 'It is also removed from backup jobs, replication and firewall settings.',
      clonesUnknown: 'Storage {storage} cannot be read: linked clones on it may still need this template.',
      clickSelect: 'Select {vmid} ({name}) under node {node} in the tree on the left',
      clickMore: 'Click "More" at the top right, then "Remove"',
      clickConfirm: 'Type {vmid}, tick "Purge from job configurations", and confirm',
    },
    errors: {
      'is-running': { says: '{name} is running.', hint: 'vm stop {called}' },
      'is-protected': { says: '{name} is protected from deletion.', hint: 'vm set {vmid} protection:false' },
      'under-ha': { says: '{name} is managed by HA (state: {state}).', hint: 'ha remove {vmid}' },
      'has-clones': {
        says: 'Linked clones use this template and would lose their disks: {clones}.',
        hint: 'vm show {first}',
      },
    },
  },
  es: {
    summary: 'Eliminar una VM o un contenedor con sus discos',
    act: 'Eliminar [un guest]',
    aliases: ['eliminar', 'borrar'],
    args: { guest: 'Nombre o VMID' },
    strings: {
      title: 'Eliminar {guest} con sus discos',
      running: 'Eliminando {guest}',
      disks: 'Discos que se eliminan',
      noDisks: 'ninguno',
      kept: 'No se eliminan, los datos se conservan',
      ownerUnknown: 'Se eliminan si pertenecen a este guest',
      forGood: 'No se puede deshacer. Los respaldos se conservan.',
      settings: 'También se quita de los trabajos de respaldo, de la replicación y del firewall.',
      clonesUnknown:
        'No se puede leer el almacenamiento {storage}: puede tener clones enlazados que necesitan esta plantilla.',
      clickSelect: 'Selecciona {vmid} ({name}) bajo el nodo {node} en el árbol de la izquierda',
      clickMore: 'Clic en «More», arriba a la derecha, luego en «Remove»',
      clickConfirm: 'Escribe {vmid}, marca «Purge from job configurations» y confirma',
    },
    errors: {
      'is-running': '{name} está en ejecución.',
      'is-protected': '{name} tiene protección contra eliminación.',
      'under-ha': 'HA administra {name} (estado: {state}).',
      'has-clones': 'Hay clones enlazados que usan esta plantilla y perderían sus discos: {clones}.',
    },
  },
})

export const phrases: Phrases = {
  en: ['delete {guest}', 'delete a vm'],
  es: ['eliminar {guest}'],
}

export const examples: Example[] = [
  { input: 'vm delete db1', plans: 'guest-delete' },
  { input: 'vm delete web1', refuses: 'is-running' },
]
