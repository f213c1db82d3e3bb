/** The Preact context through which components get the page's language, open channel and actions. */
import { createContext } from 'preact'
import { useContext } from 'preact/hooks'
import type { Language } from '../../../core/language.ts'
import type { Click, Speaker } from './api.ts'
import { type Strings, stringsByLanguage } from './texts.ts'
import type { ApiError } from './wire.ts'

export interface Page {
  strings: Strings
  language: Language
  /** On whose behalf a component sends requests of its own. If omitted, it sends none. */
  speaker?: Speaker | undefined
  /** The open channel. */
  channel: string
  /** The student's name, which their account ID doesn't show. Only set in a student's private channel. */
  studentName?: string | undefined
  /** Set when viewing another user's chat, in which commands and timestamps aren't clickable. */
  isReadOnly?: boolean
  /** Sends a button click or form submission. Returns the error, or `undefined` on success. */
  act(click: Click): Promise<ApiError | undefined>
  /** Puts a command into the input without sending it. */
  suggest(text: string): void
  /** Scrolls to the bottom of the list. Call it after sending a message, so that it and the reply come into view. */
  scrollToNewest(): void
}

export const PageContext = createContext<Page>({
  strings: stringsByLanguage.en,
  language: 'en',
  channel: '',
  act: async () => undefined,
  suggest: () => undefined,
  scrollToNewest: () => undefined,
})

export function usePage(): Page {
  return useContext(PageContext)
}
