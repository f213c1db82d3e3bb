/** The texts and examples of `drill unschedule`. */

import type { Example } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'End a drill schedule',
    act: 'End a drill schedule',
    aliases: [],
    args: { schedule: 'Id of the schedule' },
    strings: {
      title: 'End drill schedule {id} ({node}, {when})',
      done: 'Drill schedule on {node} ended ({when})',
      runs: 'A drill that is already running continues. To end it: drill abort',
    },
  },
  es: {
    summary: 'Terminar un programa de simulacros',
    act: 'Desprogramar simulacros',
    aliases: ['desprogramar'],
    args: { schedule: 'Id del programa' },
    strings: {
      title: 'Terminar el programa de simulacros {id} ({node}, {when})',
      done: 'Programa de simulacros en {node} terminado ({when})',
      runs: 'Un simulacro que ya está en ejecución continúa. Para terminarlo: drill abort',
    },
  },
})

export const examples: Example[] = [{ input: 'drill unschedule zz0000', refuses: 'no-schedule' }]
