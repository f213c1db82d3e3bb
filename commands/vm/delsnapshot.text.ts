/** The texts, phrases and examples of `vm delsnapshot`. */
import { guestsEn, guestsEs } from '../../src/cluster/guests/texts.ts'
import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Delete a snapshot',
    act: 'Delete a snapshot',
    aliases: [],
    args: { ...guestsEn.selectionArgs, name: 'Name of the snapshot' },
    strings: {
      title: 'Delete snapshot {snapshot} of {guest}',
      running: 'Deleting snapshot {snapshot} of {guest}',
      click: 'Under "Snapshots" select {snapshot}, then "Remove"',
      final: 'A rollback to it is no longer possible. The present data stays.',
    },
  },
  es: {
    summary: 'Eliminar un snapshot',
    act: 'Eliminar un snapshot',
    aliases: ['borrar-snapshot'],
    args: { ...guestsEs.selectionArgs, name: 'Nombre del snapshot' },
    strings: {
      title: 'Eliminar el snapshot {snapshot} de {guest}',
      running: 'Eliminando el snapshot {snapshot} de {guest}',
      click: 'En «Snapshots» selecciona {snapshot}, luego «Remove»',
      final: 'Ya no se podrá revertir a él. Los datos actuales se conservan.',
    },
  },
})

export const phrases: Phrases = {
  en: ['delete the (|old) (snapshot|snapshots) of {guest}', 'delsnapshot {guest}'],
  es: ['borrar el snapshot de {guest}'],
}

export const examples: Example[] = [
  { input: 'vm delsnapshot app1 clean', plans: 'snapshot-delete' },
  { input: 'vm delsnapshot tag:lab name:clean', plans: 'guest-bulk' },
]
