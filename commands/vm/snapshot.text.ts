/** The texts, phrases and examples of `vm snapshot`. */
import { guestsEn, guestsEs } from '../../src/cluster/guests/texts.ts'
import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Take a snapshot',
    act: 'Take a snapshot',
    aliases: [],
    args: {
      ...guestsEn.selectionArgs,
      name: 'Name of the snapshot',
      memory: 'Include the memory of a VM',
      keep: 'Expires after, such as 7d',
      description: 'Description',
    },
    strings: {
      title: 'Take snapshot {snapshot} of {guest}',
      running: 'Taking snapshot {snapshot} of {guest}',
      click: 'Under "Snapshots" click "Take Snapshot"',
      withMemory: 'With memory',
      able: '{storages} (snapshots supported)',
    },
    errors: {
      'template-snapshot': { says: 'A template cannot have snapshots.', hint: 'vm clone {vmid} name:NEW' },
    },
  },
  es: {
    summary: 'Tomar un snapshot',
    act: 'Tomar un snapshot',
    aliases: ['instantánea'],
    args: {
      ...guestsEs.selectionArgs,
      name: 'Nombre del snapshot',
      memory: 'Incluir la memoria de una VM',
      keep: 'Vence tras, por ejemplo, 7d',
      description: 'Descripción',
    },
    strings: {
      title: 'Tomar el snapshot {snapshot} de {guest}',
      running: 'Tomando el snapshot {snapshot} de {guest}',
      click: 'En «Snapshots», clic en «Take Snapshot»',
      withMemory: 'Con memoria',
      able: '{storages} (admite snapshots)',
    },
    errors: {
      'template-snapshot': 'Una plantilla no puede tener snapshots.',
    },
  },
})

export const phrases: Phrases = {
  en: ['(|take a|create a|new|save a|grab a) snapshot of {guest}'],
  es: ['(sacar|tomar) una instantánea de {guest}'],
}

export const examples: Example[] = [
  { input: 'vm snapshot web1 before-upgrade memory:true keep:7d', plans: 'snapshot-create' },
  { input: 'vm snapshot tag:lab name:before-upgrade', plans: 'guest-bulk' },
  { input: 'vm snapshot ha1 before-upgrade', refuses: 'no-shared-snapshot-storage' },
  { input: 'vm snapshot app1 clean', refuses: 'snapshot-exists' },
]
