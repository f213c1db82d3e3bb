import type { VNode } from 'preact'
import { useState } from 'preact/hooks'
import { html } from '../html.ts'
import { usePage } from '../page-context.ts'
import type { Thread } from '../timeline.ts'
import { teacherStrings } from './teacher-texts.ts'

const closedKey = 'quorum-closed-news'

/** An older card is about another session of the class, and can be read in the chat. */
const maxAgeMs = 2 * 3600_000

/** The teacher's latest card stays in view until the student closes it, also on a phone that shows the lesson or the cluster. */
export function TeacherNews({ threads }: { threads: readonly Thread[] }): VNode | null {
  const strings = teacherStrings[usePage().language]
  const [closedId, setClosedId] = useState(readClosedId)

  const card = threads.findLast((thread) => thread.card.id.startsWith('teacher-'))?.card
  if (!card || card.id === closedId || Date.now() - Date.parse(card.at ?? '') > maxAgeMs) return null

  const close = (): void => {
    setClosedId(card.id)
    storeClosedId(card.id)
  }
  const { title, quote } = card.message
  return html`<aside class="teacher-news" aria-label=${strings.news}>
    <p class="text" tabindex="0"><strong>${title}</strong>${quote && `\n${quote}`}</p>
    <button type="button" class="button small" onClick=${close}>${strings.close}</button>
  </aside>`
}

/** A browser that blocks storage throws. The card then returns after a reload. */
function readClosedId(): string | null {
  try {
    return localStorage.getItem(closedKey)
  } catch {
    return null
  }
}

function storeClosedId(id: string): void {
  try {
    localStorage.setItem(closedKey, id)
  } catch {
    // The card stays closed until the page is loaded again.
  }
}
