import type { VNode } from 'preact'
import { useEffect, useRef } from 'preact/hooks'
import { Bar } from '../bar.ts'
import { html } from '../html.ts'
import { Icon } from '../icons.ts'
import { usePage } from '../page-context.ts'
import type { CourseState } from '../wire.ts'
import { FormattedText } from './formatted-text.ts'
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
  const isExam = lesson.number === 0
  const place = isExam ? words.exam : `${words.lesson} ${lesson.number}`
  return html`<header>
      <p class="none"><span>${place}</span><span>${passed}</span></p>
      <${Bar} label=${passed} percent=${(100 * passedCount) / lessonCount} />
    </header>
    <h2>${lesson.title}</h2>
    <div class="lesson-task">
      <h3>${words.task}${lesson.isPassed && html`<span class="passed"><${Icon} name="ok" />${words.passed}</span>`}</h3>
      <${FormattedText} text=${lesson.task} nodes=${lesson.formatted?.task} />
    </div>
    <div class="actions">${lesson.buttons.map(
      ({ label, line }) => html`<button type="button" class="button" onClick=${() => send(line)}>${label}</button>`,
    )}</div>
    <${FormattedText} text=${lesson.explanation} nodes=${lesson.formatted?.explanation} />
    <footer><button type="button" class="button small" onClick=${() => send('learn reset')}>${words.reset}</button>${pin}</footer>`
}
