/** The texts of the `drill-schedule` worker. */
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    steps: { keep: 'Save the schedule' },
    done: 'Drills on {node} are scheduled ({when}): {id}, next on {next}',
  },
  es: {
    steps: { keep: 'Guardar el programa' },
    done: 'Simulacros en {node} programados ({when}): {id}, el próximo el {next}',
  },
})
