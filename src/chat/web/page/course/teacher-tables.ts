/**
 * The teacher's two tables: each student's current progress, and the gradebook with one column per lesson. Clicking a
 * student's name opens their chat.
 */
import type { ComponentChildren, VNode } from 'preact'
import { arrangeTable } from '../../../../core/table.ts'
import { getAs, type Speaker } from '../api.ts'
import { ErrorPart } from '../error-part.ts'
import { html } from '../html.ts'
import { MarkedValue } from '../marked-value.ts'
import { usePage } from '../page-context.ts'
import type { Gradebook, GradebookEntry, GradebookMean, GradedStudent, Roster } from '../wire.ts'
import { quote } from './quote.ts'
import type { ChosenStudent } from './teacher-chat.ts'
import { useReading } from './teacher-reading.ts'
import { teacherStrings } from './teacher-texts.ts'

/** Appended to a failing grade, so that colour isn't the only indicator. */
const failedSign = '✗'

type Choose = (student: ChosenStudent) => void

export function ProgressTable({ roster, onChoose }: { roster: Roster; onChoose: Choose }): VNode {
  const strings = teacherStrings[usePage().language]
  const { columns, rows } = arrangeTable(roster.table)

  const renderRow = ([first, ...cells]: (typeof rows)[number], index: number): VNode => {
    const student = { identity: roster.identities[index]!, name: first!.text }
    const note = roster.notJoined.includes(student.identity) ? strings.notJoined : undefined
    return html`<tr key=${student.identity}>
      <${NameCell} student=${student} note=${note} onChoose=${onChoose} />
      ${cells.map((cell) => html`<td><${MarkedValue} mark=${cell} text=${cell.text}>${cell.text}<//></td>`)}
    </tr>`
  }

  return html`<${Sheet} label=${strings.progress} kind="progress-sheet">
    <thead><tr>${columns.map((name) => html`<th scope="col">${name}</th>`)}</tr></thead>
    <tbody>${rows.map(renderRow)}</tbody>
  <//>`
}

interface GradebookProps {
  speaker: Speaker
  onChoose: Choose
  send(line: string): void
}

export function GradebookTable({ speaker, onChoose, send }: GradebookProps): VNode | null {
  const strings = teacherStrings[usePage().language]
  const { value: gradebook, fault } = useReading(() => getAs<Gradebook>(speaker, '/api/classroom/grades'), [speaker])
  if (fault) return html`<${ErrorPart} error=${fault} alert=${true} />`
  if (!gradebook) return null

  const { titles, passMark, meanTexts, warning, students } = gradebook
  const signs = [...gradebook.signs, `${failedSign} ${strings.belowPassMark(passMark)}`]
  // Show only the lessons that somebody has opened, so that the first weeks need few columns.
  const indexes = [...titles.keys()].filter((index) =>
    students.some(({ lessons }) => lessons[index]!.stage !== 'not-begun'),
  )

  function renderRow(student: GradedStudent): VNode {
    const { soFar, gradedCount, requiredCount } = student
    const final = { value: student.mean, isPassed: student.isMeanPassed }
    const explain = (): void => send(`${strings.lines.grades} ${quote(student.name)}`)
    return html`<tr key=${student.identity}>
      <${NameCell} student=${student} onChoose=${onChoose} />
      <${MeanCell} mean=${soFar} kind="mean" /><${MeanCell} mean=${final} kind="final" />
      <td><button type="button" class="student-name" title=${strings.explainGrades(student.name)} onClick=${explain}>${gradedCount}/${requiredCount}</button></td>
      <${EntryCell} entry=${student.exam} />
      ${indexes.map((index) => html`<${EntryCell} entry=${student.lessons[index]} />`)}
    </tr>`
  }

  const headings = [strings.student, meanTexts.soFar, meanTexts.final, meanTexts.done, strings.exam]
  return html`${warning && html`<p class="not-passed" role="alert">${warning}</p>`}
    <${Sheet} label=${strings.gradebook} kind="grade-sheet">
      <thead><tr>
        ${headings.map((heading) => html`<th scope="col">${heading}</th>`)}
        ${indexes.map((index) => html`<th scope="col" title=${titles[index]} aria-label=${titles[index]}>${index + 1}</th>`)}
      </tr></thead>
      <tbody>${students.map(renderRow)}</tbody>
    <//>
    <p class="none legend">${signs.map((sign) => html`<span>${sign}</span>`)}</p>
    <p class="none">${meanTexts.meanRule} ${strings.chooseCount}</p>
    <ol class="none lesson-titles">${indexes.map((index) => html`<li>${titles[index]}</li>`)}</ol>`
}

function MeanCell({ mean: { value, isPassed }, kind }: { mean: GradebookMean; kind: string }): VNode {
  const strings = teacherStrings[usePage().language]
  const text = value?.toFixed(1) ?? '–'
  if (isPassed !== false) return html`<td class=${kind}>${text}</td>`

  const description = `${text}; ${strings.notPassed}`
  return html`<td class="${kind} below" title=${description} aria-label=${description}>${text}${failedSign}</td>`
}

function EntryCell({ entry }: { entry: GradebookEntry }): VNode {
  const strings = teacherStrings[usePage().language]
  const { stage, stageText, sign, isPassed, resultText, hintCount, wrongAnswerCount, minutes } = entry
  if (stage === 'not-begun') return html`<td class="not-begun" title=${stageText} aria-label=${stageText}>${sign}</td>`

  const state = stage === 'graded' ? strings.grade(sign) : stageText
  const description = [state, strings.effort(hintCount, wrongAnswerCount, minutes), resultText]
    .filter(Boolean)
    .join('; ')
  const isFailed = isPassed === false
  return html`<td class=${isFailed ? 'below' : undefined} title=${description} aria-label=${description}>${sign}${isFailed && failedSign}</td>`
}

function NameCell({ student, note, onChoose }: { student: ChosenStudent; note?: string; onChoose: Choose }): VNode {
  const strings = teacherStrings[usePage().language]
  return html`<th scope="row">
    <button type="button" class="student-name" title=${strings.chatOf(student.name)} onClick=${() => onChoose(student)}>${student.name}</button>
    ${note && html`<div class="none">${note}</div>`}
  </th>`
}

/** A scrollable table with sticky headings and student names. */
function Sheet({ label, kind, children }: { label: string; kind: string; children: ComponentChildren }): VNode {
  return html`<div class="sheet ${kind}" role="group" aria-label=${label} tabindex="0"><table>${children}</table></div>`
}
