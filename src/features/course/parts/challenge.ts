/**
 * Implements the `learn` commands for a challenge, the graded part of a lesson. The student has to reach a goal on
 * their simulated cluster without instructions, and then gets one try at a multiple-choice question. After that the
 * grade is final, but they can repeat the challenge for practice.
 *
 * The challenge's names and numbers are drawn from a random seed. We store the seed, the values and the hints taken
 * with the student's progress rather than with the cluster. A reset therefore gives them the same challenge, and
 * doesn't refund any points.
 *
 * Each handler returns a plan: `answer` replies immediately, `changeLab` runs an action, and `afterConfirmation` asks
 * the student first, which we do for every hint that costs points.
 *
 * The order of the answers is derived from the seed each time, so the way in which it is drawn must not change.
 */
import { type Answer, answer, type Plan } from '../../../core/command.ts'
import { UserError } from '../../../core/errors.ts'
import { interpolate, type Language } from '../../../core/language.ts'
import { describeSolution, learnButtons, listCommands, notDoneCard, requireAnswer, viewButtons } from '../cards.ts'
import type { ChallengeResult, LessonView, Student, Transcript } from '../classroom/student.ts'
import { gradeChallenge, isPassing, points } from '../grades.ts'
import type { AnswerLetter, Lesson } from '../lesson.ts'
import { parseMarkdown, toCardText } from '../lessons/markdown.ts'
import { afterConfirmation, changeLab } from '../plans.ts'
import {
  findOpenLesson,
  hasPassed,
  isOpen,
  lessonNumber,
  openPart,
  refuseDuringExam,
  requireOpenLesson,
  requireStudent,
  resultOf,
  saveResult,
} from '../progress.ts'
import { checkGoal, usesCluster } from '../run-check.ts'
import { newSeed } from '../seeded.ts'
import { courseTexts } from '../texts.ts'
import { describeInProxmox } from '../transfer.ts'
import {
  type Challenge,
  challengeCard,
  challengeQuestionCard,
  describeHintPrice,
  describeStanding,
  gradeCard,
  writeGoal,
} from './challenge-cards.ts'
import { normalizeLine } from './normalize-line.ts'
import type { CoursePart, PartContext } from './part.ts'

export const challengePart: CoursePart = {
  show: (context) => planChallenge(requireOpenLesson(requireStudent(context.services)), context),
  check,
  hint,
  reset,
  view,
}

/** Returns the student's challenge in this lesson, or `undefined` if there is none or they haven't opened it. */
export function findChallenge(
  progress: Transcript,
  lessons: readonly Lesson[],
  lesson: Lesson | undefined,
): Challenge | undefined {
  const result = lesson && resultOf(progress, lesson).challenge
  if (!result || !lesson.drawChallenge) return undefined
  return {
    lesson,
    number: lessonNumber(lesson, lessons),
    task: lesson.drawChallenge(result.seed, result.drawn),
    result,
  }
}

function requireOpenChallenge(student: Student): Challenge {
  const challenge = findChallenge(student.progress(), student.lessons, requireOpenLesson(student))
  if (!challenge) throw new UserError('no-lesson')
  return challenge
}

/**
 * Merges `change` into the stored result and returns the updated challenge. Also stores the drawn values, in case the
 * result only had the seed so far.
 */
async function saveChallenge(
  student: Student,
  challenge: Challenge,
  change: Partial<ChallengeResult>,
): Promise<Challenge> {
  const { drawn } = challenge.lesson.drawChallenge!(challenge.result.seed, challenge.result.drawn)
  const result = { ...challenge.result, drawn, ...change }
  await saveResult(student, challenge.lesson, { challenge: result })
  return { ...challenge, result }
}

/**
 * Shows a lesson's challenge, and sets up the cluster for it unless it's already open. The seed is only generated the
 * first time, so a student can't get a different challenge by resetting.
 */
export function planChallenge(lesson: Lesson, { caller: { language }, services }: PartContext): Plan {
  const student = requireStudent(services)
  const progress = student.progress()
  const number = lessonNumber(lesson, student.lessons)

  refuseDuringExam(progress)
  if (!lesson.drawChallenge) throw new UserError('no-challenge', { number })
  if (!hasPassed(progress, lesson)) throw new UserError('guided-part-first', { number })

  const result: ChallengeResult = resultOf(progress, lesson).challenge ?? {
    seed: newSeed(),
    hintCount: 0,
    givenLines: [],
  }
  const challenge = { lesson, number, task: lesson.drawChallenge(result.seed, result.drawn), result }
  const card = challengeCard(challenge, language)

  return changeLab(card.title, async () => {
    // An empty change still stores the seed and the drawn values, so the challenge stays the same from now on.
    await saveChallenge(student, challenge, {})
    if (!isOpen(progress, lesson, 'challenge')) await openPart(student, lesson, 'challenge', challenge.task)
    return card
  })
}

function check({ caller: { language }, services }: PartContext): Plan {
  const student = requireStudent(services)
  const challenge = requireOpenChallenge(student)
  const { number, task, result } = challenge
  const texts = courseTexts[language]

  // Don't check again once the goal is met, because HA might move a guest while the student reads the question.
  const waitsForAnswer = result.isGoalMet && result.firstAnswer === undefined
  if (waitsForAnswer) return answer(challengeQuestionCard(challenge, language))

  return changeLab(interpolate(texts.checkTitle, { number }), async () => {
    // `findings` lists what is still missing, so the goal is met if it's empty.
    const findings = await checkGoal(task, student)
    if (findings.length > 0)
      return notDoneCard(interpolate(texts.challenge.notYet, { number }), findings, services, language)

    // The student is repeating a challenge that is already graded, so don't ask the question again.
    if (result.firstAnswer !== undefined) return gradeCard(challenge, [texts.challenge.practiceDone], language)
    return challengeQuestionCard(await saveChallenge(student, challenge, { isGoalMet: true }), language)
  })
}

async function hint(context: PartContext): Promise<Plan> {
  const { services } = context
  const { language } = context.caller
  const student = requireStudent(services)
  const challenge = requireOpenChallenge(student)
  const { task, result } = challenge

  const nextHint = task.hints[result.hintCount]
  // Show the solution once the lesson's own hints are used up, or if the goal has already been met.
  if (!nextHint || result.isGoalMet) return planSolution(challenge, context)

  const texts = courseTexts[language]
  const hintCount = result.hintCount + 1
  // The solution counts as one more hint after the lesson's own, hence the `+ 1`.
  const title = interpolate(texts.hintTitle, { number: hintCount, count: task.hints.length + 1 })
  return afterConfirmation({
    title,
    warnings: [describeHintPrice(challenge, { hintCount }, language)],
    async act() {
      const standing = describeStanding(await saveChallenge(student, challenge, { hintCount }), language)
      const text = `${toCardText(nextHint[language])}\n\n${standing}`
      return { title, state: 'info', text, actions: learnButtons(['check', 'hint'], language) }
    },
  })
}

/**
 * Plans the last hint, which reveals the remaining commands. Each new command costs points when it's shown. We can't
 * charge for using it instead, because there are many ways to type the same command.
 */
async function planSolution(challenge: Challenge, { caller: { language }, services }: PartContext): Promise<Plan> {
  const student = requireStudent(services)
  const { task, result } = challenge
  const texts = courseTexts[language]

  const findings = await checkGoal(task, student)
  const hintCount = task.hints.length + 1
  const title = interpolate(texts.hintTitle, { number: hintCount, count: hintCount })
  const solution = describeSolution(findings, language)
  const card: Answer = { title, state: 'info', text: solution, actions: learnButtons(['check'], language) }

  // Find the commands that the student hasn't paid for yet (`givenLines`). `learn reset` is always free, and so is
  // everything once the goal has been met.
  const newLines = listCommands(findings)
    .filter((line) => line !== 'learn reset')
    .map((line) => normalizeLine(line, services.catalogue))
    .filter((line) => !result.givenLines.includes(line))
  if (result.isGoalMet || newLines.length === 0) return answer(card)

  const change = { hintCount, givenLines: [...result.givenLines, ...newLines] }
  const price = describeHintPrice(challenge, change, language)
  return afterConfirmation({
    title,
    warnings: [`${texts.challenge.solutionPrice} ${price}`],
    // The price depends on the cluster, so ask again if it has changed before the student confirms.
    state: price,
    async act() {
      const saved = await saveChallenge(student, challenge, change)
      return { state: 'ok', ...card, text: `${solution}\n\n${describeStanding(saved, language)}` }
    },
  })
}

function reset({ caller: { language }, services }: PartContext): Plan {
  const student = requireStudent(services)
  const challenge = requireOpenChallenge(student)
  const texts = courseTexts[language]

  return changeLab(texts.resetTitle, async () => {
    await openPart(student, challenge.lesson, 'challenge', challenge.task)
    return {
      ...challengeCard(challenge, language),
      title: interpolate(texts.challenge.resetDone, { number: challenge.number }),
      state: 'ok',
    }
  })
}

/**
 * Records the student's answer to the challenge's question, and shows the final grade.
 * @throws UserError `task-not-done`, `already-answered`
 */
export function planChallengeAnswer(
  lesson: Lesson,
  letter: AnswerLetter,
  { caller: { language }, services }: PartContext,
): Plan {
  const student = requireStudent(services)
  const texts = courseTexts[language]
  const number = lessonNumber(lesson, student.lessons)

  const challenge = findChallenge(student.progress(), student.lessons, lesson)
  if (!challenge?.result.isGoalMet) throw new UserError('task-not-done', { number })
  if (challenge.result.firstAnswer !== undefined) throw new UserError('already-answered', { number })

  const { question } = challenge.task
  const chosen = requireAnswer(question, letter)
  return changeLab(interpolate(texts.answerTitle, { number }), async () => {
    const graded = await saveChallenge(student, challenge, { firstAnswer: chosen.isRight ? 'right' : 'wrong' })

    const paragraphs = [toCardText(chosen.feedback[language])]
    if (!chosen.isRight) {
      const right = question.answers.find(({ isRight }) => isRight)!
      paragraphs.push(interpolate(texts.challenge.rightAnswerWas, { answer: toCardText(right.text[language]) }))
    }

    // Only explain the student's commands if the cluster is still the one for this challenge.
    const changes = isOpen(student.progress(), lesson, 'challenge') ? student.cluster.changes() : []
    return gradeCard(graded, [...paragraphs, describeInProxmox(lesson, changes, language)], language)
  })
}

/** Builds the view of the open challenge that the web page shows next to the chat. */
function view(progress: Transcript, lessons: readonly Lesson[], language: Language): LessonView | undefined {
  const challenge = findChallenge(progress, lessons, findOpenLesson(progress, lessons))
  if (!challenge) return undefined

  const texts = courseTexts[language].challenge
  const isGraded = challenge.result.firstAnswer !== undefined
  const isPassed = isGraded && isPassing(gradeChallenge(challenge.result) ?? 0)
  const task = writeGoal(challenge, language)
  return {
    number: challenge.number,
    title: interpolate(texts.viewTitle, { title: challenge.lesson.title[language] }),
    explanation: [interpolate(texts.rules, points), describeStanding(challenge, language)].join('\n\n'),
    task: toCardText(task),
    formatted: { task: parseMarkdown(task) },
    isPassed,
    isFailed: isGraded && !isPassed,
    usesCluster: usesCluster(challenge.task),
    buttons: viewButtons(isGraded ? ['next', 'progress'] : ['check', 'hint', 'progress'], language),
  }
}
