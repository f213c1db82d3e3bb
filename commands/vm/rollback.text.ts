/** The texts, phrases and examples of `vm rollback`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Roll back to a snapshot',
    act: 'Roll back [a guest]',
    aliases: [],
    args: {
      guest: 'Name or VMID',
      name: 'Snapshot. Default: the last one',
      start: 'Start it. Default: if it is running',
      day: 'Newest of that day: yesterday, monday, 3d',
    },
    strings: {
      title: 'Roll back {guest} to {snapshot}',
      running: 'Rolling back {guest} to {snapshot}',
      click: 'Under "Snapshots" select {snapshot}, then "Rollback"',
      lost: 'Lost',
      since: 'Everything written to its disks since {time} ({age})',
      settings: 'Settings that are reverted',
      resumes: 'It continues with the memory of the snapshot.',
      boots: 'It boots from the snapshot, as after a power loss.',
      stays: 'It is stopped afterwards.',
    },
  },
  es: {
    summary: 'Revertir a un snapshot',
    act: 'Revertir [un guest]',
    aliases: ['revertir'],
    args: {
      guest: 'Nombre o VMID',
      name: 'Snapshot. Por defecto: el último',
      start: 'Iniciar. Por defecto: si está en ejecución',
      day: 'El último de ese día: ayer, lunes, 3d',
    },
    strings: {
      title: 'Revertir {guest} a {snapshot}',
      running: 'Revirtiendo {guest} a {snapshot}',
      click: 'En «Snapshots» selecciona {snapshot}, luego «Rollback»',
      lost: 'Se pierde',
      since: 'Todo lo escrito en sus discos desde el {time} ({age})',
      settings: 'Ajustes que se revierten',
      resumes: 'Continúa con la memoria del snapshot.',
      boots: 'Arranca desde el snapshot, como tras un corte de energía.',
      stays: 'Después queda sin iniciar.',
    },
  },
})

export const phrases: Phrases = {
  en: [
    'roll back {guest} (|to the snapshot)',
    '(restore|roll back|return to|go back to) the (|last) snapshot of {guest}',
    'roll back a vm',
  ],
  es: [
    'revertir {guest} al último snapshot',
    ['regresar {guest} a {name}', 'name:{name}'],
    'regresar {guest} al snapshot',
  ],
}

export const examples: Example[] = [
  { input: 'vm rollback app1 clean', plans: 'snapshot-rollback' },
  { input: 'vm rollback app1 other', refuses: 'unknown-snapshot' },
  { input: 'vm rollback app1 day:2020-12-24', refuses: 'no-snapshot-of-day' },
  { input: 'vm rollback app1 clean day:2020-12-24', refuses: 'not-of-day' },
  { input: 'vm rollback web1', refuses: 'no-snapshots' },
]
