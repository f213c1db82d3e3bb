/**
 * The `learn report` command, with which a student reports one of the three hidden faults in the exam's simulated
 * cluster. For example, `learn report frozen web1` has the cause `frozen` and the subject web1.
 *
 * A second report on the same VM, node or storage normally replaces the first, and the cause `none` withdraws the
 * reports on it. The reply doesn't reveal whether the diagnosis is right.
 */
import { z } from 'zod'
import { defineCommand } from '../../src/core/command.ts'
import { interpolate } from '../../src/core/language.ts'
import { arg } from '../../src/core/values/args.ts'
import { findRunningAttempt, saveAttempt } from '../../src/features/course/exam/attempt.ts'
import { describeDiagnosis, sheetCard } from '../../src/features/course/exam/cards.ts'
import {
  addDiagnosis,
  causes,
  findSuspect,
  listSuspects,
  maxDiagnoses,
  subjectKinds,
} from '../../src/features/course/exam/diagnosis.ts'
import { scenarioOf } from '../../src/features/course/exam/scenario.ts'
import { examTexts } from '../../src/features/course/exam/texts.ts'
import { changeLab } from '../../src/features/course/plans.ts'
import { requireStudent } from '../../src/features/course/progress.ts'

export default defineCommand({
  aliases: { es: ['reportar', 'informar'] },
  role: 'anyone',
  risk: 'reads',
  cluster: false,
  args: z.object({ cause: arg.choice([...causes, 'none']), name: arg.text({ longest: 63 }) }),
  positionals: ['cause', 'name'],
  text: {
    en: {
      summary: 'Report a fault that you have found in the exam',
      act: 'Report a fault',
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
  },
  // A report changes the student's exam, so `isChange` makes a free-text request wait for a click.
  phrases: { en: ['report a fault in the exam'], es: ['reportar una falla del examen'], isChange: true },
  examples: [{ input: 'learn report frozen web1', refuses: 'course-off' }],
  plan({ args: { cause, name }, caller: { language }, services, userError }) {
    const student = requireStudent(services)
    const attempt = findRunningAttempt(student.progress())
    if (!attempt) throw userError('no-exam')

    // Rebuild the exam from the attempt's random seed, to find the names that are valid for this cause.
    const scenario = scenarioOf(attempt)
    const allSubjects = listSuspects(scenario)
    const subjects = allSubjects.filter(({ kind }) => cause === 'none' || subjectKinds[cause].includes(kind))
    const subject = findSuspect(subjects, name)?.name
    if (subject === undefined) {
      const names = subjects.map((candidate) => candidate.name).join(', ')
      throw userError('not-a-subject', { arg: 'name', given: name, names })
    }

    // Add or withdraw the report. The attempt stores each as a diagnosis, such as
    // `{ cause: 'frozen', subject: 'web1' }`.
    const { diagnoses: earlierDiagnoses = [] } = attempt
    const changedDiagnosis =
      cause === 'none' ? earlierDiagnoses.find((diagnosis) => diagnosis.subject === subject) : { cause, subject }
    if (!changedDiagnosis) throw userError('not-reported', { name: subject })

    const diagnoses =
      cause === 'none'
        ? earlierDiagnoses.filter((diagnosis) => diagnosis.subject !== subject)
        : addDiagnosis(scenario, earlierDiagnoses, changedDiagnosis)
    if (diagnoses.length > maxDiagnoses) throw userError('too-many-reports', { max: maxDiagnoses })

    const { noted, withdrawn } = examTexts[language].sheet
    const title = interpolate(cause === 'none' ? withdrawn : noted, {
      diagnosis: describeDiagnosis(changedDiagnosis, language),
    })
    return changeLab(title, async () => {
      await saveAttempt(student, { diagnoses })
      return { ...sheetCard({ ...attempt, diagnoses }, language), title }
    })
  },
})
