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
import { findStudent } from '../../src/features/course/classroom/find-student.ts'
import { gradebookStrings } from '../../src/features/course/classroom/gradebook.ts'
import type { Transcript } from '../../src/features/course/classroom/student.ts'
import { requireTeacher } from '../../src/features/course/classroom/teaching.ts'
import { findCountedAttempt, isInCountedExam } from '../../src/features/course/exam/attempt.ts'
import { examples, text } from './exam.text.ts'

/** These actions have no equivalent in Proxmox, so `--explain` has nothing to show. */
const noExplanation = { shell: [], clicks: [] }

export default defineCommand({
  // Teachers aren't a role, so `requireTeacher` checks the caller instead.
  role: 'anyone',
  risk: 'changes',
  scope: 'no-cluster',
  args: z.object({
    action: arg.choice(['open', 'close', 'retake']).optional(),
    student: arg.text({ longest: 100 }).optional(),
  }),
  positionals: ['action', 'student'],
  text,
  examples,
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
        actions: [{ ...commandButton(`class exam ${next}`, translate(`${next}Button`)), style: 'primary' }],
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
