/**
 * The `learn next` command, which moves a student on to the next lesson.
 *
 * The student must first pass the open lesson, by doing its task and answering its question. If only the answer is
 * missing, we show the question again. When no required lesson is left, we list what remains: optional lessons, open
 * challenges and the exam.
 */
import { z } from 'zod'
import { answer, defineCommand } from '../../src/core/command.ts'
import { learnButtons } from '../../src/features/course/cards.ts'
import { averageGrades, isPassing, markExam } from '../../src/features/course/grades.ts'
import { guidedQuestionCard, planLesson } from '../../src/features/course/parts/guided.ts'
import {
  findNextLesson,
  findOpenLesson,
  hasPassed,
  lessonNumber,
  listRequired,
  refuseDuringExam,
  requireStudent,
  resultOf,
} from '../../src/features/course/progress.ts'
import { summarizeProgress } from '../../src/features/course/summary.ts'
import { examples, phrases, text } from './next.text.ts'

export default defineCommand({
  role: 'anyone',
  risk: 'reads',
  scope: 'no-cluster',
  args: z.object({}),
  text,
  phrases,
  examples,
  plan(context) {
    const { translate, services, userError } = context
    const { language } = context.caller
    const student = requireStudent(services)
    const { lessons } = student
    const progress = student.progress()
    refuseDuringExam(progress)

    const openLesson = findOpenLesson(progress, lessons)
    if (openLesson && !hasPassed(progress, openLesson)) {
      // The exam has replaced the lesson's simulated cluster, so open the lesson again.
      if (progress.part === 'exam') return planLesson(openLesson, context)
      if (resultOf(progress, openLesson).isTaskDone) return answer(guidedQuestionCard(openLesson, lessons, language))
      throw userError('lesson-not-passed', { number: lessonNumber(openLesson, lessons) })
    }

    const nextLesson = findNextLesson(progress, lessons)
    if (nextLesson) return planLesson(nextLesson, context)

    // All required lessons are passed, so any that remain are optional.
    const paragraphs = lessons
      .filter((lesson) => !hasPassed(progress, lesson))
      .map((lesson) => translate('extra', { title: lesson.title[language], number: lessonNumber(lesson, lessons) }))
    const examGrade = markExam(progress)?.grade
    if (examGrade === undefined) paragraphs.push(translate('exam'))

    const isExamPassed = examGrade !== undefined && isPassing(examGrade)
    const isCoursePassed = isExamPassed && averageGrades(progress, lessons).final.isPassed

    return answer({
      title: translate(isCoursePassed ? 'complete' : 'guidedComplete', { count: listRequired(lessons).length }),
      state: isCoursePassed ? 'ok' : 'info',
      ...summarizeProgress(progress, lessons, [...paragraphs, translate('practice')], language),
      actions: learnButtons(['progress'], language),
    })
  },
})
