import { createContext } from 'preact'
import { useContext } from 'preact/hooks'
import type { Language } from '../../../core/language.ts'
import type { Click } from './api.ts'
import { type Strings, stringsByLanguage } from './texts.ts'
import type { ApiError } from './wire.ts'

export interface Page {
  strings: Strings
  language: Language
  /** The open channel. */
  channel: string
  /** In a student's private channel: their name, which their account does not show. */
  studentName?: string | undefined
  /** The messages are those of another person's chat, so their commands and times cannot be clicked. */
  isReadOnly?: boolean
  /** Sends a click or a form. Returns what went wrong, or undefined. */
  act(click: Click): Promise<ApiError | undefined>
  /** Puts a command into the input line without sending it. */
  suggest(text: string): void
  /**
   * Scrolls to the end of the messages. Call it when a line is sent, so that the line and its answer come into view.
   */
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
