/** The texts, phrases and examples of `learn report`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Report a fault that you have found in the exam',
    act: 'Report a fault',
    aliases: [],
    args: { cause: 'What is wrong; none withdraws a report', name: 'The VM, node or storage that has the fault' },
    errors: {
      'no-exam': { says: 'Reports belong to an exam, and you have none open.', hint: 'learn exam', button: 'Exam' },
      'not-a-subject': {
        says: 'That cause cannot be reported of «{given}». This has cost you nothing.',
        hint: 'Type it again with one of these names: {names}.',
      },
      'not-reported': { says: 'You have no report on {name}.', hint: 'learn check', button: 'My reports' },
      'too-many-reports': {
        says: 'You have made {max} reports already, and there are only three faults.',
        hint: 'Withdraw one first, with the cause none and its name. `learn check` lists them.',
        button: 'My reports',
      },
    },
  },
  es: {
    summary: 'Reportar una falla que encontraste en el examen',
    act: 'Reportar una falla',
    aliases: ['reportar', 'informar'],
    args: { cause: 'Qué está mal; none retira un reporte', name: 'La VM, el nodo o el almacenamiento con la falla' },
    errors: {
      'no-exam': {
        says: 'Los reportes son parte de un examen, y no tienes ninguno abierto.',
        hint: 'learn exam',
        button: 'Examen',
      },
      'not-a-subject': {
        says: 'Esa causa no se puede reportar de «{given}». Esto no te resta nada.',
        hint: 'Escríbelo otra vez con uno de estos nombres: {names}.',
      },
      'not-reported': { says: 'No tienes ningún reporte sobre {name}.', hint: 'learn check', button: 'Mis reportes' },
      'too-many-reports': {
        says: 'Ya hiciste {max} reportes, y solo hay tres fallas.',
        hint: 'Retira uno primero, con la causa ninguno y su nombre. `learn check` los muestra.',
        button: 'Mis reportes',
      },
    },
  },
})

// A report changes the student's exam, so `isChange` makes a free-text request wait for a click.
export const phrases: Phrases = {
  en: ['report a fault in the exam'],
  es: ['reportar una falla del examen'],
}

export const examples: Example[] = [{ input: 'learn report frozen web1', refuses: 'course-off' }]
