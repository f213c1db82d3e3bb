/** The banner that shows a student the latest announcement from their teacher. */
import type { VNode } from 'preact'
import { useState } from 'preact/hooks'
import { html } from '../html.ts'
import { usePage } from '../page-context.ts'
import type { Thread } from '../timeline.ts'
import { teacherStrings } from './teacher-texts.ts'

const dismissedIdStorageKey = 'quorum-closed-news'

/** Older announcements belong to an earlier class session, so they only appear in the chat. */
const maxAgeMs = 2 * 3600_000

/** Shows the announcement until the student closes it, even on a phone that has the lesson or cluster tab open. */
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

/** Returns the ID of the dismissed announcement. If storage is blocked, the banner reappears after a reload. */
function readClosedId(): string | null {
  try {
    return localStorage.getItem(dismissedIdStorageKey)
  } catch {
    return null
  }
}

function storeClosedId(id: string): void {
  try {
    localStorage.setItem(dismissedIdStorageKey, id)
  } catch {
    // Storage is blocked, so the banner only stays closed until the page is reloaded.
  }
}
