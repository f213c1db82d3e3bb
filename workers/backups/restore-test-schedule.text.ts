/** The texts of the `restore-test-schedule` worker. */
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: { steps: { keep: 'Save the schedule' }, done: 'Restore tests scheduled ({when}): {id}' },
  es: { steps: { keep: 'Guardar el programa' }, done: 'Pruebas de restauración programadas ({when}): {id}' },
})
