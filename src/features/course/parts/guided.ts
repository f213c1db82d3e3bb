/**
 * Implements the `learn` commands for the guided part, which is the first part of a lesson. It consists of an
 * explanation, steps to follow on the student's simulated cluster, and a multiple-choice question.
 *
 * `learn check` inspects the cluster and shows the question once nothing is missing. A correct answer passes the
 * lesson. We count hints and wrong answers for the teacher, but they cost nothing, because only the lesson's challenge
 * is graded.
 *
 * The handlers wrap their work in `changeLab`, which returns it as an action for the command framework to run.
 */
import type { Plan } from '../../../core/command.ts'
import { UserError } from '../../../core/errors.ts'
import { interpolate, type Language } from '../../../core/language.ts'
import type { Message } from '../../../core/message.ts'
import {
  describeQuestion,
  describeSolution,
  type LearnButton,
  learnButtons,
  notDoneCard,
  requireAnswer,
  viewButtons,
} from '../cards.ts'
import type { LessonView, Student, Transcript } from '../classroom/student.ts'
import { findTerm } from '../glossary.ts'
import type { AnswerLetter, Lesson } from '../lesson.ts'
import { parseMarkdown, toCardText } from '../lessons/markdown.ts'
import { drawPicture } from '../pictures/pictures.ts'
import { changeLab } from '../plans.ts'
import {
  findOpenLesson,
  hasPassed,
  isOpen,
  lessonNumber,
  listRequired,
  openPart,
  refuseDuringExam,
  requireOpenLesson,
  requireStudent,
  resultOf,
  saveResult,
} from '../progress.ts'
import { checkGoal, usesCluster } from '../run-check.ts'
import { courseTexts } from '../texts.ts'
import { describeInProxmox } from '../transfer.ts'
import type { CoursePart, PartContext } from './part.ts'

export const guidedPart: CoursePart = {
  show: (context) => planLesson(findOpenOrFirst(requireStudent(context.services)), context),
  check,
  hint,
  reset,
  view,
}

const findOpenOrFirst = (student: Student): Lesson =>
  findOpenLesson(student.progress(), student.lessons) ?? student.lessons[0]!

/**
 * Shows a lesson, and sets up the cluster for it unless it's already open. Also saves the student's current language,
 * so that button clicks and incident messages use it from then on.
 */
export function planLesson(lesson: Lesson, { caller: { identity, language }, services }: PartContext): Plan {
  const student = requireStudent(services)
  refuseDuringExam(student.progress())

  const title = formatTitle(lesson, student.lessons, language)
  return changeLab(title, async () => {
    await services.preferences.setLanguage(identity, language)
    if (!isOpen(student.progress(), lesson, 'guided')) await openPart(student, lesson, 'guided', lesson.guided)

    const paragraphs = [formatExplanation(lesson, language), formatTask(lesson, language)].map(toCardText)
    const card: Message = {
      title,
      state: 'info',
      text: [...paragraphs, courseTexts[language].whenDone].join('\n\n'),
      actions: learnButtons(['check', 'hint'], language),
      lesson: lessonNumber(lesson, student.lessons),
    }
    if (lesson.picture) card.image = await drawPicture(lesson.picture, language)
    return card
  })
}

/**
 * Formats the title as "Lesson 3 of 13: …", where the total counts the required lessons. A teacher's lesson gets no
 * total. Neither does a lesson whose number exceeds it, which happens because optional lessons are numbered too.
 */
function formatTitle(lesson: Lesson, lessons: readonly Lesson[], language: Language): string {
  const texts = courseTexts[language]
  const count = listRequired(lessons).length
  const values = { number: lessonNumber(lesson, lessons), count, title: lesson.title[language] }

  if (lesson.isOptional) return interpolate(texts.optionalTitle, values)
  return interpolate(lesson.isBuiltIn && values.number <= count ? texts.title : texts.ownTitle, values)
}

/** Formats the explanation as Markdown, followed by the lesson's new glossary terms. */
function formatExplanation({ explanation, terms }: Lesson, language: Language): string {
  const names = terms.map((name) => findTerm(name)![language].name)
  if (names.length === 0) return explanation[language]

  const termsLine = interpolate(courseTexts[language].terms, {
    terms: names.join(', '),
    first: names[0]!.toLowerCase(),
  })
  return `${explanation[language]}\n\n${termsLine}`
}

/** Formats the goal and the numbered steps as Markdown. */
function formatTask({ guided: { goal, steps } }: Lesson, language: Language): string {
  // Indent a step's later lines, so that Markdown keeps them in the same list item.
  const items = steps.map((step, index) => `${index + 1}. ${step[language].replaceAll('\n', '\n    ')}`)
  return [interpolate(courseTexts[language].goal, { goal: goal[language] }), '', ...items].join('\n')
}

export function guidedQuestionCard(lesson: Lesson, lessons: readonly Lesson[], language: Language): Message {
  const number = lessonNumber(lesson, lessons)
  const title = interpolate(courseTexts[language].taskDone, { number })
  return { title, state: 'ok', ...describeQuestion(lesson.guided.question, String(number), language) }
}

function check({ caller: { language }, services }: PartContext): Plan {
  const student = requireStudent(services)
  const lesson = requireOpenLesson(student)
  const texts = courseTexts[language]
  const number = lessonNumber(lesson, student.lessons)

  return changeLab(interpolate(texts.checkTitle, { number }), async () => {
    const findings = await checkGoal(lesson.guided, student)
    const checkCount = resultOf(student.progress(), lesson).checkCount + 1
    await saveResult(student, lesson, { checkCount, isTaskDone: findings.length === 0 })

    if (findings.length === 0) return guidedQuestionCard(lesson, student.lessons, language)
    return notDoneCard(interpolate(texts.notYet, { number }), findings, services, language)
  })
}

function hint({ caller: { language }, services }: PartContext): Plan {
  const student = requireStudent(services)
  const lesson = requireOpenLesson(student)

  const { hints } = lesson.guided
  // After the lesson's own hints comes one more, which reveals the commands. Asking again repeats that one.
  const hintCount = Math.min(resultOf(student.progress(), lesson).hintCount + 1, hints.length + 1)
  const title = interpolate(courseTexts[language].hintTitle, { number: hintCount, count: hints.length + 1 })

  return changeLab(title, async () => {
    await saveResult(student, lesson, { hintCount })

    const nextHint = hints[hintCount - 1]
    if (nextHint) {
      return {
        title,
        state: 'info',
        text: toCardText(nextHint[language]),
        actions: learnButtons(['check', 'hint'], language),
      }
    }

    const text = describeSolution(await checkGoal(lesson.guided, student), language)
    return { title, state: 'info', text, actions: learnButtons(['check'], language) }
  })
}

function reset({ caller: { language }, services }: PartContext): Plan {
  const student = requireStudent(services)
  const lesson = findOpenOrFirst(student)
  const texts = courseTexts[language]

  return changeLab(texts.resetTitle, async () => {
    await openPart(student, lesson, 'guided', lesson.guided)

    const number = lessonNumber(lesson, student.lessons)
    return {
      title: interpolate(texts.resetDone, { number }),
      state: 'ok',
      text: toCardText(formatTask(lesson, language)),
      actions: learnButtons(['check', 'hint', 'start'], language),
      lesson: number,
    }
  })
}

/**
 * Evaluates an answer to the question. A correct one passes the lesson, and a wrong one repeats the question.
 * @throws UserError `task-not-done`
 */
export function planGuidedAnswer(
  lesson: Lesson,
  letter: AnswerLetter,
  { caller: { language }, services }: PartContext,
): Plan {
  const student = requireStudent(services)
  const texts = courseTexts[language]
  const number = lessonNumber(lesson, student.lessons)

  const { isTaskDone, passedAt, wrongAnswerCount = 0 } = resultOf(student.progress(), lesson)
  if (!isTaskDone) throw new UserError('task-not-done', { number })

  const answer = requireAnswer(lesson.guided.question, letter)
  const feedback = toCardText(answer.feedback[language])
  return changeLab(interpolate(texts.answerTitle, { number }), async () => {
    if (!answer.isRight) {
      // The question can be answered again after passing, but that no longer changes the student's record.
      if (!passedAt) await saveResult(student, lesson, { wrongAnswerCount: wrongAnswerCount + 1 })
      const question = guidedQuestionCard(lesson, student.lessons, language)
      return { ...question, title: texts.wrong, state: 'warning', text: `${feedback}\n\n${question.text}` }
    }

    if (!passedAt) await saveResult(student, lesson, { passedAt: new Date().toISOString() })

    // Show how to make the student's changes in Proxmox itself. Skip them if the student has clicked an old card's
    // button, because the cluster then belongs to another lesson or part.
    const changes = isOpen(student.progress(), lesson, 'guided') ? student.cluster.changes() : []
    const nextStep = lesson.drawChallenge ? texts.goOnToChallenge : texts.goOn
    return {
      title: interpolate(texts.right, { number }),
      state: 'ok',
      text: [feedback, describeInProxmox(lesson, changes, language), nextStep].filter(Boolean).join('\n\n'),
      actions: learnButtons(listButtonsAfterPassing(lesson), language),
    }
  })
}

const listButtonsAfterPassing = ({ drawChallenge }: Lesson): LearnButton[] =>
  drawChallenge ? ['challenge', 'next', 'progress'] : ['next', 'progress']

/** Builds the view of the open lesson that the web page shows next to the chat. */
function view(progress: Transcript, lessons: readonly Lesson[], language: Language): LessonView | undefined {
  const lesson = findOpenLesson(progress, lessons)
  if (!lesson) return undefined

  const isPassed = hasPassed(progress, lesson)
  const topic = formatExplanation(lesson, language)
  const task = formatTask(lesson, language)
  return {
    number: lessonNumber(lesson, lessons),
    title: lesson.title[language],
    explanation: toCardText(topic),
    task: toCardText(task),
    formatted: { explanation: parseMarkdown(topic), task: parseMarkdown(task) },
    isPassed,
    usesCluster: usesCluster(lesson.guided),
    buttons: viewButtons(isPassed ? listButtonsAfterPassing(lesson) : ['check', 'hint', 'progress'], language),
  }
}
