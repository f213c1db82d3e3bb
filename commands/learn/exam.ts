/**
 * The `learn exam` command, with which a student takes the course's exam. Without an argument it starts the exam, or
 * shows it if it is already running. `finish` hands it in, `result` shows the graded result, and `practice` shows the
 * result of the last practice attempt.
 */
import { z } from 'zod'
import { answer, defineCommand } from '../../src/core/command.ts'
import { arg } from '../../src/core/values/args.ts'
import { findRunningAttempt } from '../../src/features/course/exam/attempt.ts'
import { examPart } from '../../src/features/course/exam/exam-part.ts'
import { planFinish, planStart } from '../../src/features/course/exam/plans.ts'
import { findResultCard } from '../../src/features/course/exam/result-card.ts'
import { requireStudent } from '../../src/features/course/progress.ts'

export default defineCommand({
  aliases: { es: ['examen'] },
  role: 'anyone',
  risk: 'reads',
  cluster: false,
  args: z.object({ what: arg.choice(['finish', 'result', 'practice']).optional() }),
  positionals: ['what'],
  text: {
    en: {
      summary: 'Take the exam: find and repair three faults in a night on call',
      act: 'Exam',
      args: { what: 'Hand in (finish), or see your grade (result) or last practice. Default: start, or show the exam' },
      errors: {
        'no-result': {
          says: 'You have not handed in an exam, and none is open.',
          hint: 'learn exam',
          button: 'Start the exam',
        },
        'exam-not-handed-in': {
          says: 'The result comes when you hand in.',
          hint: 'learn exam finish',
          button: 'Hand in',
        },
      },
    },
    es: {
      summary: 'Dar el examen: encontrar y reparar tres fallas en una noche de guardia',
      act: 'Examen',
      args: { what: 'Entregar (finish), ver tu nota (result) o tu práctica (practice). Por defecto: empezar' },
      errors: {
        'no-result': {
          says: 'No has entregado ningún examen ni tienes uno abierto.',
          hint: 'learn exam',
          button: 'Empezar el examen',
        },
        'exam-not-handed-in': {
          says: 'El resultado llega cuando entregas.',
          hint: 'learn exam finish',
          button: 'Entregar',
        },
      },
    },
  },
  phrases: {
    en: ['(take|start) the exam', ['hand in the exam', 'what:finish']],
    es: ['(dar|empezar) el examen', ['entregar el examen', 'what:finish']],
    isChange: true,
  },
  examples: [
    { input: 'learn exam', refuses: 'course-off' },
    { input: 'learn exam finish', refuses: 'course-off' },
  ],
  plan(context) {
    const { args, caller, services, userError } = context
    const progress = requireStudent(services).progress()
    const runningAttempt = findRunningAttempt(progress)

    if (args.what === undefined) return runningAttempt ? examPart.show(context) : planStart(context)
    if (args.what === 'finish' && runningAttempt) return planFinish(runningAttempt, context)

    // Show a result. `counted` is the attempt that counts for the grade. `finish` also gets here if no exam is running.
    const card = findResultCard(args.what === 'practice' ? 'practice' : 'counted', progress, caller.language)
    if (card) return answer(card)
    if (runningAttempt) throw userError('exam-not-handed-in')
    throw userError('no-result')
  },
})
