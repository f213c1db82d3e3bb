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
import type { Gradebook, GradebookEntry, GradedStudent, Roster } from '../wire.ts'
import type { ChosenStudent } from './teacher-chat.ts'
import { useReading } from './teacher-reading.ts'
import { teacherStrings } from './teacher-texts.ts'

/** How many lesson columns fit on a laptop screen. Further lessons go in another table, so that none are hidden. */
const lessonsPerTable = 14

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

export function GradebookTables({ speaker, onChoose }: { speaker: Speaker; onChoose: Choose }): VNode | null {
  const strings = teacherStrings[usePage().language]
  const { value: gradebook, fault } = useReading(() => getAs<Gradebook>(speaker, '/api/classroom/grades'), [speaker])
  if (fault) return html`<${ErrorPart} error=${fault} alert=${true} />`
  if (!gradebook) return null

  const { titles, passMark } = gradebook
  const signs = [...gradebook.signs, `${failedSign} ${strings.belowPassMark(passMark)}`]
  // The index of the first lesson in each table: 0, 14, 28 and so on.
  const firstIndexes = [...titles.keys()].filter((index) => index % lessonsPerTable === 0)
  return html`<p class="none legend"><strong>${strings.cellLegend}</strong>${signs.map((sign) => html`<span>${sign}</span>`)}</p>
    ${firstIndexes.map((first) => html`<${GradeTable} gradebook=${gradebook} first=${first} onChoose=${onChoose} />`)}
    <p class="none">${strings.meanRule}</p>
    <ol class="none lesson-titles">${titles.map((title) => html`<li>${title}</li>`)}</ol>`
}

/** Renders the grades for the lessons starting at index `first`. The first table also has the mean and the exam. */
function GradeTable({ gradebook, first, onChoose }: { gradebook: Gradebook; first: number; onChoose: Choose }): VNode {
  const { language } = usePage()
  const strings = teacherStrings[language]
  const hasTotals = first === 0
  const titles = gradebook.titles.slice(first, first + lessonsPerTable)

  const renderRow = (student: GradedStudent): VNode => html`<tr key=${student.identity}>
    <${NameCell} student=${student} onChoose=${onChoose} />
    ${hasTotals && html`<${MeanCell} student=${student} /><${EntryCell} entry=${student.exam} />`}
    ${student.lessons.slice(first, first + lessonsPerTable).map((entry) => html`<${EntryCell} entry=${entry} />`)}
  </tr>`

  return html`<${Sheet} label=${strings.gradesOf(first + 1, first + titles.length)} kind="grade-sheet">
    <thead><tr>
      <th scope="col">${strings.student}</th>
      ${hasTotals && html`<th scope="col">${strings.mean}</th><th scope="col">${strings.exam}</th>`}
      ${titles.map((title, index) => html`<th scope="col" title=${title} aria-label=${title}>${first + index + 1}</th>`)}
    </tr></thead>
    <tbody>${gradebook.students.map(renderRow)}</tbody>
  <//>`
}

function MeanCell({ student }: { student: GradedStudent }): VNode {
  const strings = teacherStrings[usePage().language]
  const mean = student.mean.toFixed(1)
  if (student.isMeanPassed) return html`<td class="mean">${mean}</td>`

  const description = `${mean}; ${strings.notPassed}`
  return html`<td class="mean below" title=${description} aria-label=${description}>${mean}${failedSign}</td>`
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
  return html`<td class=${isFailed ? 'below' : undefined} title=${description} aria-label=${description}>
    <strong>${sign}${isFailed && failedSign}</strong><small>${hintCount}·${wrongAnswerCount}·<wbr />${minutes}</small>
  </td>`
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
