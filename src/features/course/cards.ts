import type { Answer } from '../../core/command.ts'
import { fill, type Language } from '../../core/language.ts'
import { type Action, commandButton } from '../../core/message.ts'
import { findTerm } from './glossary.ts'
import { answerLetters, type Lesson } from './lesson.ts'
import { lessonNumber, requiredLessons } from './syllabus.ts'
import { courseTexts } from './texts.ts'

export type LearnButton = keyof typeof courseTexts.en.buttons

export const learnButtons = (names: readonly LearnButton[], language: Language): Action[] =>
  names.map((name) => commandButton(`learn ${name}`, courseTexts[language].buttons[name]))

export function describeTopic(lesson: Lesson, language: Language): string {
  const terms = lesson.terms.map((name) => findTerm(name)?.[language].name ?? name)
  const termsLine = fill(courseTexts[language].terms, { terms: terms.join(', '), first: terms[0]?.toLowerCase() })
  return [...lesson.text[language].explanation, termsLine].join('\n\n')
}

export function describeTask(lesson: Lesson, language: Language): string {
  const { goal, steps } = lesson.text[language]
  return [fill(courseTexts[language].goal, { goal }), ...steps.map((step, index) => `${index + 1}. ${step}`)].join('\n')
}

export function lessonCard(lesson: Lesson, language: Language): Answer {
  const texts = courseTexts[language]
  const values = { number: lessonNumber(lesson), count: requiredLessons.length, title: lesson.text[language].title }
  return {
    title: fill(lesson.isOptional ? texts.optionalTitle : texts.title, values),
    state: 'info',
    text: [describeTopic(lesson, language), describeTask(lesson, language), texts.whenDone].join('\n\n'),
    actions: learnButtons(['check', 'hint'], language),
  }
}

/** Its buttons name the lesson, so that those of an old card cannot answer a later question. */
export function questionCard(lesson: Lesson, language: Language): Answer {
  const { question, answers } = lesson.text[language]
  const number = lessonNumber(lesson)
  const options = answerLetters.map((letter) => `${letter.toUpperCase()}) ${answers[letter].text}`)
  return {
    title: fill(courseTexts[language].taskDone, { number }),
    state: 'ok',
    text: [question, options.join('\n'), courseTexts[language].howToAnswer].join('\n\n'),
    actions: answerLetters.map((letter) => commandButton(`learn answer ${letter} ${number}`, letter.toUpperCase())),
  }
}
