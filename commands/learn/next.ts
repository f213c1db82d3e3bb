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
import { averageGrade, isPassing, markExam } from '../../src/features/course/grades.ts'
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

export default defineCommand({
  aliases: { es: ['siguiente', 'continuar', 'seguir'] },
  role: 'anyone',
  risk: 'reads',
  cluster: false,
  args: z.object({}),
  text: {
    en: {
      summary: 'Go on to the next lesson',
      act: 'Next lesson',
      args: {},
      strings: {
        complete: 'You have passed all {count} lessons',
        guidedComplete: 'You have passed the guided part of all {count} lessons',
        practice:
          'The cluster is still yours to practice on. Add `--explain` to a command to see how it is done in Proxmox itself.',
        exam: 'The exam is a night on call: `/pve learn exam`',
        extra: 'Optional lesson: {title}. `/pve learn start {number}`',
      },
      errors: {
        'lesson-not-passed': {
          says: 'You have not passed lesson {number} yet.',
          hint: '`learn check` says what is missing. To skip it, choose another lesson from `learn progress`.',
          button: 'Check',
        },
      },
    },
    es: {
      summary: 'Pasar a la siguiente lección',
      act: 'Siguiente lección',
      args: {},
      strings: {
        complete: 'Aprobaste las {count} lecciones',
        guidedComplete: 'Aprobaste la parte guiada de las {count} lecciones',
        practice:
          'El clúster sigue siendo tuyo para practicar. Agrega `--explain` a un comando para ver cómo se hace directamente en Proxmox.',
        exam: 'El examen es una noche de guardia: `/pve learn exam`',
        extra: 'Lección opcional: {title}. `/pve aprender empezar {number}`',
      },
      errors: {
        'lesson-not-passed': {
          says: 'Todavía no apruebas la lección {number}.',
          hint: '`aprender comprobar` dice qué falta. Para saltarla, elige otra lección en `aprender progreso`.',
          button: 'Comprobar',
        },
      },
    },
  },
  phrases: {
    en: ['(next|continue the) lesson'],
    es: ['siguiente lección'],
  },
  examples: [{ input: 'learn next', refuses: 'course-off' }],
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

    const isCoursePassed = isPassing(averageGrade(progress, lessons)) && examGrade !== undefined && isPassing(examGrade)

    return answer({
      title: translate(isCoursePassed ? 'complete' : 'guidedComplete', { count: listRequired(lessons).length }),
      state: isCoursePassed ? 'ok' : 'info',
      ...summarizeProgress(progress, lessons, [...paragraphs, translate('practice')], language),
      actions: learnButtons(['progress'], language),
    })
  },
})
