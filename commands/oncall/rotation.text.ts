/** The texts, phrases and examples of `oncall rotation`. */
import { personErrors } from '../../src/cluster/access/team-errors.ts'
import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'
import { coverageErrors } from '../../src/features/incidents/oncall/coverage.ts'
import { rotationErrors } from '../../src/features/incidents/oncall/typed-rotation.ts'

export const text = defineTexts({
  en: {
    summary: 'Show or set the weekly on-call rotation',
    act: 'On-call rotation',
    aliases: [],
    args: {
      people: 'Mentions or names, in the order of their turns. The first is on call now',
      handoff: 'Weekday and time at which the next person takes over. Default: as it is, or mon 09:00',
      reset: 'Return to the rotation of quorum.yaml',
    },
    strings: {
      shown: 'Rotation: {people}',
      none: 'There is no rotation',
      howToSet: 'To set it: `oncall rotation NAME NAME`. The first person is on call at once.',
      set: 'Set the rotation: {people}',
      backToFile: 'Return to the rotation of quorum.yaml',
      onCall: 'On call now',
      next: 'Next',
      nextValue: '{name}, from {time}',
      handoff: 'Handoff',
      source: 'Set by',
    },
    errors: {
      ...personErrors.en,
      ...rotationErrors.en,
      ...coverageErrors.en,
      'reset-alone': { says: 'reset takes neither people nor a handoff.', hint: 'oncall rotation reset:true' },
    },
  },
  es: {
    summary: 'Mostrar o definir la rotación semanal de guardia',
    act: 'Rotación de guardias',
    aliases: ['rotación', 'turnos'],
    args: {
      people: 'Menciones o nombres, en el orden de sus turnos. El primero queda de guardia ahora',
      handoff: 'Día y hora del relevo. Por defecto: el actual, o lunes 09:00',
      reset: 'Volver a la rotación de quorum.yaml',
    },
    strings: {
      shown: 'Rotación: {people}',
      none: 'No hay rotación',
      howToSet: 'Para definirla: `oncall rotation NOMBRE NOMBRE`. La primera persona queda de guardia de inmediato.',
      set: 'Definir la rotación: {people}',
      backToFile: 'Volver a la rotación de quorum.yaml',
      onCall: 'De guardia ahora',
      next: 'Sigue',
      nextValue: '{name}, desde {time}',
      handoff: 'Relevo',
      source: 'Definida por',
    },
    errors: {
      ...personErrors.es,
      ...rotationErrors.es,
      ...coverageErrors.es,
      'reset-alone': 'reset no admite personas ni relevo.',
    },
  },
})

export const phrases: Phrases = {
  en: ['show the (|on call) rotation?', 'on call schedule?', '(set|create|set up) the (|on call) rotation'],
  es: ['ver la rotación de guardias?'],
}

export const examples: Example[] = [
  { input: 'oncall rotation', answers: true },
  { input: 'oncall rotation ana web:operator handoff:"fri 17:00"', answers: true },
  { input: 'oncall rotation ana pedro', refuses: 'not-in-team' },
  { input: 'oncall rotation ana web:viewer', refuses: 'cannot-respond' },
]
