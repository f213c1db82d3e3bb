/** The texts, phrases and examples of `drill skip`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Cancel the next drill of a schedule',
    act: 'Skip the next drill',
    aliases: [],
    args: { schedule: 'Id of the schedule. Default: the only one' },
    strings: {
      title: 'Cancel the next drill on {node}',
      done: 'Drill on {node} cancelled ({time})',
      after: 'Next drill: {next}',
      never: 'none',
    },
    errors: {
      'nothing-next': { says: 'Schedule {id} has no more drills.', hint: 'drill schedule' },
    },
  },
  es: {
    summary: 'Cancelar el próximo simulacro de un programa',
    act: 'Omitir próximo simulacro',
    aliases: ['omitir'],
    args: { schedule: 'Id del programa. Por defecto: el único' },
    strings: {
      title: 'Cancelar el próximo simulacro en {node}',
      done: 'Simulacro en {node} cancelado ({time})',
      after: 'Próximo simulacro: {next}',
      never: 'ninguno',
    },
    errors: {
      'nothing-next': 'El programa {id} no tiene más simulacros.',
    },
  },
})

export const phrases: Phrases = {
  en: ['skip the (|next) drill'],
  es: ['saltar el próximo simulacro'],
}

export const examples: Example[] = [{ input: 'drill skip zz0000', refuses: 'no-schedule' }]
