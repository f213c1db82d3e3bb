import type { Language } from '../../core/language.ts'
import { describeTask, describeTopic, type LearnButton } from './cards.ts'
import type { Course, LessonView, Progress } from './classroom/student.ts'
import { findOpenLesson, hasPassed } from './progress.ts'
import { lessonNumber, lessons } from './syllabus.ts'
import { courseTexts } from './texts.ts'

export const course: Course = {
  lessons: lessons.map(({ id, text, isOptional = false }) => ({
    id,
    title: { en: text.en.title, es: text.es.title },
    isOptional,
  })),
  view: viewOpenLesson,
}

function viewOpenLesson(progress: Progress, language: Language): LessonView | undefined {
  const lesson = findOpenLesson(progress)
  if (!lesson) return undefined
  const isPassed = hasPassed(progress, lesson)
  const buttons: LearnButton[] = isPassed ? ['next', 'progress'] : ['check', 'hint', 'progress']
  return {
    number: lessonNumber(lesson),
    title: lesson.text[language].title,
    explanation: describeTopic(lesson, language),
    task: describeTask(lesson, language),
    isPassed,
    buttons: buttons.map((name) => ({ label: courseTexts[language].buttons[name], line: `learn ${name}` })),
  }
}
