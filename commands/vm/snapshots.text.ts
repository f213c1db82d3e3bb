/** The texts, phrases and examples of `vm snapshots`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'List snapshots',
    act: 'List snapshots',
    aliases: [],
    args: { guest: 'Name or VMID. Default: all guests', older: 'Only those older than this, such as 7d' },
    strings: {
      title: 'Snapshots of {guest}: {count}',
      allTitle: 'Snapshots in {cluster}: {count}',
      containersTitle: 'Snapshots of containers in {cluster}: {count}',
      older: '{title} older than {age}',
      incomplete: '{title}; {count} guests unknown',
      unread: 'Unknown for {guests}: {reason}',
      skipped:
        'The cluster is too large to read at once, so {count} guests were left out. Name a guest, or see the old snapshots of all: `/pve health snapshots`',
      more: 'Only the oldest {count} are shown.',
      guest: 'Guest',
      age: 'Age',
      taken: 'Taken',
      description: 'Description',
      next: 'To go back: `/pve vm rollback {vmid} {name}`\nTo delete: `/pve vm delsnapshot {vmid} {name}`',
    },
  },
  es: {
    summary: 'Listar los snapshots',
    act: 'Ver los snapshots',
    aliases: ['instantáneas'],
    args: { guest: 'Nombre o VMID. Por defecto: todos los guests', older: 'Solo los de más de este tiempo, como 7d' },
    strings: {
      title: 'Snapshots de {guest}: {count}',
      allTitle: 'Snapshots en {cluster}: {count}',
      containersTitle: 'Snapshots de contenedores en {cluster}: {count}',
      older: '{title} de más de {age}',
      incomplete: '{title}; {count} guests desconocidos',
      unread: 'Se desconocen los de {guests}: {reason}',
      skipped:
        'El clúster es demasiado grande para leerlo de una vez, así que se omitió a {count} guests. Nombra un guest, o mira los snapshots viejos de todos: `/pve health snapshots`',
      more: 'Solo se muestran los {count} más viejos.',
      guest: 'Guest',
      age: 'Antigüedad',
      taken: 'Creado',
      description: 'Descripción',
      next: 'Para revertir: `/pve vm rollback {vmid} {name}`\nPara eliminar: `/pve vm delsnapshot {vmid} {name}`',
    },
  },
})

export const phrases: Phrases = {
  en: [
    '(snapshots|list snapshot|which snapshot) of {guest}',
    '(|list|all|old|list all|list old) snapshots',
    '(all|every|old|list old) snapshot',
    '(which vms have|how many) (|old) snapshots',
    ['(|which vms have) snapshots (older than|more than|over) {duration} (|old)', 'older:{duration}'],
  ],
  es: ['instantáneas de {guest}', ['instantáneas (|más) (|viejas) (de|de hace) más de {duration}', 'older:{duration}']],
}

export const examples: Example[] = [
  { input: 'vm snapshots app1', answers: true },
  { input: 'vm snapshots', answers: true },
  { input: 'vm snapshots older:7d', answers: true },
]
