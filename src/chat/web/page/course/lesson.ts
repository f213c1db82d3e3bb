/**
 * The panel that shows a student the current lesson of the course, or a welcome screen before the first one. Its
 * buttons only send commands to the student's chat, where the replies appear.
 */
import type { VNode } from 'preact'
import { useEffect, useRef } from 'preact/hooks'
import { Bar } from '../bar.ts'
import { html } from '../html.ts'
import { Icon } from '../icons.ts'
import { usePage } from '../page-context.ts'
import type { CourseState, Lesson } from '../wire.ts'
import { FormattedText } from './formatted-text.ts'
import { courseStrings } from './texts.ts'

interface LessonProps {
  course: CourseState | undefined
  personalPin: string | undefined
  send(line: string): void
}

export function LessonPanel({ course, personalPin, send }: LessonProps): VNode {
  const { language } = usePage()
  const strings = courseStrings[language]
  // The server stores a language for each student's lessons and incidents, so update it when the page's changes.
  const shownLanguage = useRef(language)
  useEffect(() => {
    if (course && shownLanguage.current !== language) send(`language ${language}`)
    shownLanguage.current = language
  }, [language])

  const pin = personalPin && html`<p class="none">${strings.personalPin(personalPin)}</p>`
  if (!course?.lesson) {
    return html`<h2>${strings.welcome}</h2><p>${strings.introduction}</p>
      <div class="actions"><button type="button" class="button primary" onClick=${() => send(strings.startLine)}>${strings.start}</button></div>
      ${pin}`
  }
  const { lesson, passedCount, lessonCount } = course
  const passed = strings.passedOf(passedCount, lessonCount)
  const isExam = lesson.number === 0
  const lessonLabel = isExam ? strings.exam : `${strings.lesson} ${lesson.number}`
  return html`<header>
      <p class="none"><span>${lessonLabel}</span><span>${passed}</span></p>
      <${Bar} label=${passed} percent=${(100 * passedCount) / lessonCount} />
    </header>
    <h2>${lesson.title}</h2>
    <div class="lesson-task">
      <h3>${strings.task}<${Verdict} lesson=${lesson} /></h3>
      <${FormattedText} text=${lesson.task} nodes=${lesson.formatted?.task} />
    </div>
    <div class="actions">${lesson.buttons.map(
      ({ label, line }) => html`<button type="button" class="button" onClick=${() => send(line)}>${label}</button>`,
    )}</div>
    <${FormattedText} text=${lesson.explanation} nodes=${lesson.formatted?.explanation} />
    <footer><button type="button" class="button small" onClick=${() => send(strings.resetLine)}>${strings.reset}</button>${pin}</footer>`
}

function Verdict({ lesson }: { lesson: Lesson }): VNode | null {
  const strings = courseStrings[usePage().language]
  if (lesson.isFailed) return html`<span class="not-passed"><${Icon} name="warning" />${strings.failed}</span>`
  return lesson.isPassed ? html`<span class="passed"><${Icon} name="ok" />${strings.passed}</span>` : null
}
