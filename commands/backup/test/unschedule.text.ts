/** The texts, phrases and examples of `backup test unschedule`. */

import type { Example, Phrases } from '../../../src/core/command.ts'
import { defineTexts } from '../../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'End a schedule of restore tests',
    act: 'End a test schedule',
    aliases: [],
    args: { schedule: 'Id of the schedule. Default: the only one' },
    strings: {
      title: 'End the restore tests of {guests} ({when})',
      done: 'Restore tests of {guests} ended ({when})',
      stays: 'The results stay. A run that has begun continues until you cancel it on its card.',
    },
    errors: {
      'no-test-schedule': { says: 'No restore tests are scheduled in {cluster}.', hint: 'backup test list' },
      'which-test-schedule': { says: 'Name one of these schedules: {ids}.', hint: 'backup test list' },
    },
  },
  es: {
    summary: 'Terminar un programa de pruebas de restauración',
    act: 'Desprogramar pruebas',
    aliases: ['desprogramar'],
    args: { schedule: 'Id del programa. Por defecto: el único' },
    strings: {
      title: 'Terminar las pruebas de restauración de {guests} ({when})',
      done: 'Pruebas de restauración de {guests} terminadas ({when})',
      stays: 'Los resultados se conservan. Una ejecución que ya empezó continúa hasta que la canceles en su tarjeta.',
    },
    errors: {
      'no-test-schedule': 'En {cluster} no hay pruebas de restauración programadas.',
      'which-test-schedule': 'Indica uno de estos programas: {ids}.',
    },
  },
})

export const phrases: Phrases = {
  en: ['(stop|end|unschedule) the restore tests'],
  es: ['terminar las pruebas de restauración'],
}

export const examples: Example[] = [{ input: 'backup test unschedule', refuses: 'no-test-schedule' }]
