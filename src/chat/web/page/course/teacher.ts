import type { VNode } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { errorOf, getAs, type Speaker } from '../api.ts'
import { ErrorPart } from '../error-part.ts'
import { html } from '../html.ts'
import { usePage } from '../page-context.ts'
import { TablePart } from '../table-part.ts'
import type { ApiError, Roster } from '../wire.ts'
import { teacherWords } from './teacher-texts.ts'

const nodes = ['pve1', 'pve2', 'pve3']
const everyMs = 2000

export function TeacherPanel({ speaker, send }: { speaker: Speaker; send(line: string): void }): VNode | null {
  const words = teacherWords[usePage().language]
  const { roster, fault } = useRoster(speaker)
  if (fault) return html`<${ErrorPart} error=${fault} alert=${true} />`
  if (!roster) return null
  const { invitation, table, size, personalPins } = roster
  const button = (label: string, line: string): VNode =>
    html`<button type="button" class="button" onClick=${() => send(line)}>${label}</button>`
  // The personal PINs are folded away, because this page may be on the projector.
  return html`
    ${invitation && html`<p class="invitation">${words.joinAt}<strong>${invitation.url}</strong><strong>PIN ${invitation.pin}</strong></p>`}
    <h2>${words.places(table.rows.length, size)}</h2>
    ${table.rows.length === 0 ? html`<p class="none">${words.nobody}</p>` : html`<${TablePart} table=${table} showsAllRows />`}
    <div class="actions">${button(words.export, 'class export')}</div>
    <h3>${words.forAll}</h3>
    ${nodes.map((node) => html`<div class="actions">${button(words.cut(node), `class cut ${node}`)}${button(words.restore(node), `class restore ${node}`)}</div>`)}
    ${
      personalPins.length > 0 &&
      html`<details><summary>${words.personalPins}</summary>
        <${TablePart} table=${{ columns: [table.columns[0], 'PIN'], rows: personalPins }} showsAllRows /></details>`
    }`
}

function useRoster(speaker: Speaker): { roster?: Roster; fault?: ApiError } {
  const [state, setState] = useState({})
  useEffect(() => {
    const read = (): Promise<void> =>
      getAs<Roster>(speaker, '/api/classroom/students').then(
        (roster) => setState({ roster }),
        (thrown) => setState({ fault: errorOf(thrown) }),
      )
    const timer = setInterval(read, everyMs)
    void read()
    return () => clearInterval(timer)
  }, [speaker])
  return state
}
