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
import { examples, phrases, text } from './exam.text.ts'

export default defineCommand({
  role: 'anyone',
  risk: 'reads',
  alsoNeeds: ['click-after-sentence'],
  scope: 'no-cluster',
  args: z.object({ what: arg.choice(['finish', 'result', 'practice']).optional() }),
  positionals: ['what'],
  text,
  phrases,
  examples,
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
