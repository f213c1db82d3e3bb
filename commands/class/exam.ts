/**
 * The `class exam` command, which lets a teacher control when the course's exam counts toward the grade.
 *
 * - Without arguments, it shows whether the exam is open and who hasn't finished.
 * - `open` opens the exam. While it is closed, an exam that a student begins is only practice.
 * - `close` is the deadline. Graded exams that are still in progress are handed in as they are.
 * - `retake NAME` gives one student another graded attempt.
 */

import { z } from 'zod'
import { answerPrivately, defineCommand, type Plan, planAction } from '../../src/core/command.ts'
import { commandButton, optionalField } from '../../src/core/message.ts'
import { arg } from '../../src/core/values/args.ts'
import { findStudent, studentErrors } from '../../src/features/course/classroom/find-student.ts'
import { gradebookStrings } from '../../src/features/course/classroom/gradebook.ts'
import type { Transcript } from '../../src/features/course/classroom/student.ts'
import { requireTeacher } from '../../src/features/course/classroom/teaching.ts'
import { findCountedAttempt, isInCountedExam } from '../../src/features/course/exam/attempt.ts'

/** These actions have no equivalent in Proxmox, so `--explain` has nothing to show. */
const noExplanation = { shell: [], clicks: [] }

export default defineCommand({
  aliases: { es: ['examen'] },
  // Teachers aren't a role, so `requireTeacher` checks the caller instead.
  role: 'anyone',
  risk: 'changes',
  cluster: false,
  args: z.object({
    action: arg.choice(['open', 'close', 'retake']).optional(),
    student: arg.text({ longest: 100 }).optional(),
  }),
  positionals: ['action', 'student'],
  text: {
    en: {
      summary: 'Open or close the exam that counts, or give a student another try',
      act: 'Manage the exam',
      args: { action: 'open, close or retake. Default: show the state', student: 'For a retake: name or account' },
      strings: {
        title: 'The exam of the class',
        open: 'The exam is open',
        closed: 'The exam is closed',
        whileOpen: 'The next exam of each student without a grade counts. `/pve class exam close` is the deadline.',
        whileClosed: 'An exam that a student begins now is practice. To let it count: `/pve class exam open`',
        working: 'Still in the exam',
        retakes: 'Retakes not begun',
        withoutGrade: 'Without an exam grade',
        openButton: 'Open the exam',
        closeButton: 'Close the exam',
        closeWarning: 'Open exams that count are handed in as they are, and retakes that have not begun are withdrawn.',
        handedIn: 'Handed in now',
        failed: 'Not handed in, because the cluster did not answer: {names}. Run `/pve class exam close` again.',
        willRetake: 'Give {name} another try at the exam',
        retake: 'The next exam of {name} counts',
        replaces: 'Its grade will replace {grade} of 10, even if it is lower.',
        evenIfClosed: 'It can begin while the exam is closed, until you close it again.',
      },
      errors: {
        ...studentErrors.en,
        'retake-of-whom': { says: 'A retake needs the name of a student.', hint: 'Type class exam retake NAME.' },
        'whole-class': {
          says: 'The exam opens and closes for the whole class.',
          hint: 'For one student, type class exam retake NAME.',
        },
      },
    },
    es: {
      summary: 'Abrir o cerrar el examen que cuenta, o dar otro intento a un estudiante',
      act: 'Administrar el examen',
      args: { action: 'open, close o retake. Por defecto: ver el estado', student: 'Para repetir: nombre o cuenta' },
      strings: {
        title: 'El examen de la clase',
        open: 'El examen está abierto',
        closed: 'El examen está cerrado',
        whileOpen:
          'Cuenta el próximo examen de cada estudiante sin nota. El plazo termina con `/pve class exam close`.',
        whileClosed:
          'El examen que un estudiante empiece ahora es de práctica. Para que cuente: `/pve class exam open`',
        working: 'Siguen en el examen',
        retakes: 'Nuevos intentos sin empezar',
        withoutGrade: 'Sin nota de examen',
        openButton: 'Abrir el examen',
        closeButton: 'Cerrar el examen',
        closeWarning:
          'Los exámenes abiertos que cuentan se entregan tal como están, y se retiran los nuevos intentos sin empezar.',
        handedIn: 'Entregados ahora',
        failed: 'Sin entregar, porque el clúster no respondió: {names}. Ejecuta `/pve class exam close` otra vez.',
        willRetake: 'Dar a {name} otro intento del examen',
        retake: 'El próximo examen de {name} cuenta',
        replaces: 'Su nota reemplazará el {grade} de 10, aunque sea menor.',
        evenIfClosed: 'Puede empezarlo con el examen cerrado, hasta que lo cierres otra vez.',
      },
      errors: {
        ...studentErrors.es,
        'retake-of-whom': {
          says: 'Para repetir el examen falta el nombre del estudiante.',
          hint: 'Escribe clase examen repetir NOMBRE.',
        },
        'whole-class': {
          says: 'El examen se abre y se cierra para toda la clase.',
          hint: 'Para un solo estudiante, escribe clase examen repetir NOMBRE.',
        },
      },
    },
  },
  examples: [
    { input: 'class exam open', refuses: 'no-class' },
    { input: 'class exam close', refuses: 'no-class' },
    { input: 'class exam retake ana', refuses: 'no-class' },
  ],
  async plan({ args, caller, translate, services, userError }) {
    const teaching = await requireTeacher(services, caller)
    const { exam } = teaching
    const teacher = caller.identity

    /** Builds a field with the names of the students whose progress matches, or no field if there are none. */
    const listNames = (label: string, matches: (progress: Transcript) => boolean) => {
      const students = teaching.students().filter(({ progress }) => matches(progress))
      return optionalField(label, students.map(({ name }) => name).join(', '))
    }
    const unfinishedFields = [
      ...listNames(translate('working'), isInCountedExam),
      ...listNames(translate('retakes'), ({ mayRetake }) => mayRetake === true),
    ]

    function showState(): Plan {
      const state = exam.state()
      const next = state === 'closed' ? 'open' : 'close'
      const withoutGrade = listNames(translate('withoutGrade'), (progress) => !findCountedAttempt(progress))
      return answerPrivately({
        title: translate('title'),
        text: gradebookStrings[caller.language].examStates[state],
        fields: [...unfinishedFields, ...withoutGrade],
        actions: [commandButton(`class exam ${next}`, translate(`${next}Button`))],
      })
    }

    function planOpening(): Plan {
      return planAction({
        title: translate('openButton'),
        fields: [],
        explain: noExplanation,
        // `once` is an idempotency key, which makes it safe to call `act` again after a crash.
        async act(once) {
          await exam.open({ teacher, once })
          return { state: 'ok', title: translate('open'), text: translate('whileOpen') }
        },
      })
    }

    // This plan deliberately has no `state`. Students hand in constantly near the deadline, and every change of `state`
    // would make the teacher confirm again.
    function planClosing(): Plan {
      return planAction({
        title: translate('closeButton'),
        fields: unfinishedFields,
        warnings: [translate('closeWarning')],
        risk: 'endangers',
        explain: noExplanation,
        async act(once) {
          const { handedInNames, failedNames } = await exam.close({ teacher, once })
          const card = {
            title: translate('closed'),
            fields: optionalField(translate('handedIn'), handedInNames.join(', ')),
          }
          if (failedNames.length === 0) return { ...card, state: 'ok', text: translate('whileClosed') }
          return { ...card, state: 'warning', text: translate('failed', { names: failedNames.join(', ') }) }
        },
      })
    }

    function planRetake(typedName: string): Plan {
      const { name, identity, progress } = findStudent(teaching, typedName)
      const grade = findCountedAttempt(progress)?.grade
      const replaces = grade === undefined ? [] : [translate('replaces', { grade })]
      return planAction({
        title: translate('willRetake', { name }),
        fields: [],
        explain: noExplanation,
        isPrivate: true,
        async act(once) {
          await exam.allowRetake(identity, { teacher, once })
          const text = [...replaces, translate('evenIfClosed')].join(' ')
          return { state: 'ok', title: translate('retake', { name }), text }
        },
      })
    }

    if (args.action === 'retake') {
      if (args.student === undefined) throw userError('retake-of-whom')
      return planRetake(args.student)
    }
    if (args.student !== undefined) throw userError('whole-class')
    if (args.action === undefined) return showState()
    return args.action === 'open' ? planOpening() : planClosing()
  },
})
