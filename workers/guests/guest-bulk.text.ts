/** The texts of the `guest-bulk` worker. */
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    steps: { each: 'Guests' },
    done: '{title}: {result}',
    strings: {
      count: '{done} of {count} done',
      nothing: 'nothing to do',
      skipped: 'Nothing to do for',
      problems: 'Guests with a problem: {count}',
      problem: 'Problem',
      leftDone: 'Done: {names}',
      leftFailed: 'Failed: {names}',
      leftBegun: 'Begun, result unknown: {names}',
      leftWaiting: 'Not begun: {names}',
    },
    errors: {
      'all-failed': { says: 'It failed for every guest (0 of {count} done).\n{reasons}', hint: '{nextStep}' },
    },
  },
  es: {
    steps: { each: 'Guests' },
    done: '{title}: {result}',
    strings: {
      count: '{done} de {count} listos',
      nothing: 'nada que hacer',
      skipped: 'Nada que hacer en',
      problems: 'Guests con un problema: {count}',
      problem: 'Problema',
      leftDone: 'Listos: {names}',
      leftFailed: 'Fallaron: {names}',
      leftBegun: 'Empezados, con resultado desconocido: {names}',
      leftWaiting: 'Sin empezar: {names}',
    },
    errors: {
      'all-failed': 'Falló en todos los guests (0 de {count} listos).\n{reasons}',
    },
  },
})
