/** The texts, phrases and examples of `backup test list`. */

import type { Example, Phrases } from '../../../src/core/command.ts'
import { defineTexts } from '../../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'List the schedules of restore tests, and the last result of each guest',
    act: 'List restore tests',
    aliases: [],
    args: {},
    strings: {
      title: 'Restore tests: {count} of {guestCount} guests booted in their last test',
      noSchedule: 'None are scheduled. To start: `/pve backup test schedule all every sunday 03:00`',
      lastRun: 'Last run: {outcome}',
      more: 'Showing {count} guests. The file has all results.',
      file: 'Export',
    },
  },
  es: {
    summary: 'Listar los programas de pruebas de restauración, y el último resultado de cada guest',
    act: 'Ver pruebas de respaldos',
    aliases: ['listar'],
    args: {},
    strings: {
      title: 'Pruebas de restauración: {count} de {guestCount} guests con arranque en su última prueba',
      noSchedule: 'No hay ninguna programada. Para empezar: `/pve backup test schedule todos cada domingo 03:00`',
      lastRun: 'Último intento: {outcome}',
      more: 'Se muestran {count} guests. El archivo tiene todos los resultados.',
      file: 'Exportar',
    },
  },
})

export const phrases: Phrases = {
  en: ['(|show) restore tests?', 'restore test (results|schedule)?', 'when were the backups last tested?'],
  es: ['pruebas de restauración?', 'resultados de las pruebas de restauración?'],
}

export const examples: Example[] = [{ input: 'backup test list', answers: true }]
