/**
 * The teacher's panel in the course. It has the invitation, a form for messaging all students, their progress and
 * grades, exports, the exam controls, and buttons that cut a node's power in every student's simulated cluster.
 *
 * The panel only uses the course API for reading. Its actions are ordinary `class …` commands sent to the chat, so they
 * go through the same checks as typed commands.
 */
import type { VNode } from 'preact'
import { useState } from 'preact/hooks'
import { getAs, type Speaker } from '../api.ts'
import { ErrorPart } from '../error-part.ts'
import { html } from '../html.ts'
import { usePage } from '../page-context.ts'
import { TablePart } from '../table-part.ts'
import type { ApiError, Roster } from '../wire.ts'
import { quote } from './quote.ts'
import { type ChosenStudent, StudentChat } from './teacher-chat.ts'
import { useReading } from './teacher-reading.ts'
import { GradebookTable, ProgressTable } from './teacher-tables.ts'
import { teacherStrings } from './teacher-texts.ts'

const nodes = ['pve1', 'pve2', 'pve3']
const views = ['progress', 'gradebook'] as const

/** The length limit of the `class say` command. */
const maxMessageLength = 500

type Post = (line: string) => Promise<ApiError | undefined>

interface TeacherProps {
  speaker: Speaker
  send(line: string): void
  post: Post
}

export function TeacherPanel({ speaker, send, post }: TeacherProps): VNode {
  const strings = teacherStrings[usePage().language]
  const { value: roster, fault } = useReading(() => getAs<Roster>(speaker, '/api/classroom/students'), [speaker])
  const [view, setView] = useState<(typeof views)[number]>('progress')
  const [student, setStudent] = useState<ChosenStudent>()

  if (student)
    return html`<${StudentChat} speaker=${speaker} student=${student} onClose=${() => setStudent(undefined)} />`

  const faultPart = html`${fault && html`<${ErrorPart} error=${fault} alert=${true} />`}`
  if (!roster) return faultPart

  const { invitation, table, size, personalPins, exam, examText } = roster
  const { lines } = strings
  const { timeZone } = Intl.DateTimeFormat().resolvedOptions()
  const renderButton = (label: string, line: string): VNode =>
    html`<button type="button" class="button" onClick=${() => send(line)}>${label}</button>`

  function renderStudents(): VNode {
    if (table.rows.length === 0) return html`<p class="none">${strings.nobody}</p>`
    if (view === 'gradebook') return html`<${GradebookTable} speaker=${speaker} onChoose=${setStudent} send=${send} />`
    return html`<p class="none">${strings.chooseName}</p><${ProgressTable} roster=${roster} onChoose=${setStudent} />`
  }

  // Hide the grades and personal PINs by default, because this page may be on a projector.
  return html`
    ${faultPart}
    ${invitation && html`<p class="invitation">${strings.joinAt}<strong>${invitation.url}</strong><strong>PIN ${invitation.pin}</strong></p>`}
    <${MessageForm} post=${post} />
    <div class="toolbar">
      <h2>${strings.places(table.rows.length, size)}</h2>
      <div class="segments"><div>${views.map(
        (name) =>
          html`<button type="button" aria-pressed=${name === view} onClick=${() => setView(name)}>${strings[name]}</button>`,
      )}</div></div>
    </div>
    ${renderStudents()}
    <div class="actions">
      ${renderButton(strings.exportGrades, lines.exportGrades(timeZone))}${renderButton(strings.exportResults, lines.export)}
      ${renderButton(strings.exportFor('Moodle'), `${lines.export} moodle`)}${renderButton(strings.exportFor('Canvas'), `${lines.export} canvas`)}
    </div>
    <h3>${strings.exam}</h3>
    <p role="status">${examText}</p>
    <div class="actions">
      ${exam === 'closed' ? renderButton(strings.openExam, lines.openExam) : renderButton(strings.closeExam, lines.closeExam)}
    </div>
    <h3>${strings.forAll}</h3>
    <div class="node-switches">${nodes.map(
      (node) =>
        html`<div class="actions">${renderButton(strings.cut(node), `${lines.cut} ${node}`)}${renderButton(strings.restore(node), `${lines.restore} ${node}`)}</div>`,
    )}</div>
    ${
      personalPins.length > 0 &&
      html`<details><summary>${strings.personalPins}</summary>
        <${TablePart} table=${{ columns: [table.columns[0], 'PIN'], rows: personalPins }} showsAllRows /></details>`
    }`
}

/** The form for messaging all students. It keeps the text if sending fails. */
function MessageForm({ post }: { post: Post }): VNode {
  const strings = teacherStrings[usePage().language]
  const [text, setText] = useState('')
  const [fault, setFault] = useState<ApiError>()
  const [isSending, setSending] = useState(false)

  async function submit(event: Event): Promise<void> {
    event.preventDefault()
    setSending(true)
    const failure = await post(`${strings.lines.say} ${quote(text.trim())}`)

    setSending(false)
    setFault(failure)
    if (!failure) setText('')
  }

  const label = strings.message(maxMessageLength)
  const onInput = (event: Event): void => setText((event.target as HTMLInputElement).value)
  return html`<form class="message-form" onSubmit=${submit}>
      <label class="none" for="class-message">${label}</label>
      <input type="text" id="class-message" autocomplete="off" maxlength=${maxMessageLength} value=${text} onInput=${onInput} />
      <button class="button" disabled=${isSending || text.trim() === ''}>${strings.sendToAll}</button>
    </form>
    ${fault && html`<${ErrorPart} error=${fault} alert=${true} />`}`
}
