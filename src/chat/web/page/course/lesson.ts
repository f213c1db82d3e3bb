import type { VNode } from 'preact'
import { useEffect, useRef } from 'preact/hooks'
import { Bar } from '../bar.ts'
import { html } from '../html.ts'
import { Icon } from '../icons.ts'
import { usePage } from '../page-context.ts'
import { RichText } from '../rich-text.ts'
import type { CourseState } from '../wire.ts'
import { courseWords } from './texts.ts'

interface LessonProps {
  course: CourseState | undefined
  personalPin: string | undefined
  send(line: string): void
}

export function LessonPanel({ course, personalPin, send }: LessonProps): VNode {
  const { language } = usePage()
  const words = courseWords[language]
  // The lessons and incidents of a student have a stored language, which follows the switch in the menu.
  const shownLanguage = useRef(language)
  useEffect(() => {
    if (course && shownLanguage.current !== language) send(`language ${language}`)
    shownLanguage.current = language
  }, [language])

  const pin = personalPin && html`<p class="none">${words.personalPin(personalPin)}</p>`
  if (!course?.lesson) {
    return html`<h2>${words.welcome}</h2><p>${words.introduction}</p>
      <div class="actions"><button type="button" class="button primary" onClick=${() => send(words.startLine)}>${words.start}</button></div>
      ${pin}`
  }
  const { lesson, passedCount, lessonCount } = course
  const passed = words.passedOf(passedCount, lessonCount)
  return html`<header>
      <p class="none"><span>${words.lesson} ${lesson.number}</span><span>${passed}</span></p>
      <${Bar} label=${passed} percent=${(100 * passedCount) / lessonCount} />
    </header>
    <h2>${lesson.title}</h2>
    <div class="lesson-task">
      <h3>${words.task}${lesson.isPassed && html`<span class="passed"><${Icon} name="ok" />${words.passed}</span>`}</h3>
      <${RichText} text=${lesson.task} />
    </div>
    <div class="actions">${lesson.buttons.map(
      ({ label, line }) => html`<button type="button" class="button" onClick=${() => send(line)}>${label}</button>`,
    )}</div>
    <${RichText} text=${lesson.explanation} />
    <footer><button type="button" class="button small" onClick=${() => send('learn reset')}>${words.reset}</button>${pin}</footer>`
}
