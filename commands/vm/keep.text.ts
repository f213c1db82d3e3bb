/** The texts, phrases and examples of `vm keep`. */
import { guestsEn, guestsEs } from '../../src/cluster/guests/texts.ts'
import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Change when a guest or snapshot expires',
    act: 'Keep [a guest]',
    aliases: [],
    args: { ...guestsEn.selectionArgs, snapshot: 'Default: the guest itself', for: 'From now. Default: no expiry' },
    strings: {
      title: 'Change the expiry of {what}{guest}',
      running: 'Changing the expiry of {what}{guest}',
      click: 'To remove an expiry date, delete the line "Quorum expiry" from the notes',
      snapshotOf: 'snapshot {snapshot} of ',
      never: 'never',
      shutsDown: 'A guest is shut down when it expires.',
    },
  },
  es: {
    summary: 'Cambiar cuándo vence un guest o un snapshot',
    act: 'Conservar [un guest]',
    aliases: ['conservar'],
    args: {
      ...guestsEs.selectionArgs,
      snapshot: 'Por defecto: el propio guest',
      for: 'Desde ahora. Por defecto: no vence',
    },
    strings: {
      title: 'Cambiar el vencimiento de {what}{guest}',
      running: 'Cambiando el vencimiento de {what}{guest}',
      click: 'Para quitar un vencimiento, borra la línea «Quorum expiry» de las notas',
      snapshotOf: '{snapshot}, snapshot de ',
      never: 'nunca',
      shutsDown: 'Un guest se apaga cuando vence.',
    },
  },
})

export const phrases: Phrases = {
  en: ['(expire|expiry of) {guest}'],
  es: ['vencimiento de {guest}'],
}

export const examples: Example[] = [
  { input: 'vm keep app1 snapshot:clean for:2w', plans: 'guest-keep' },
  { input: 'vm keep web1 for:3d', plans: 'guest-keep' },
]
