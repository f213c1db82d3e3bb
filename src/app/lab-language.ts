/**
 * Tracks the language of the user of `quorum lab`, so that messages that don't reply to a command, such as incident
 * alerts, can be shown in that language.
 */
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { type Language, pickLanguage } from '../core/language.ts'
import { languageOfLine } from '../dialog/resolver/guess-line.ts'
import type { Click, DispatchServices, Line } from '../orders/events.ts'

interface Handler {
  handleLine(line: Line): Promise<void>
  click(clicked: Click): Promise<void>
}

/** Stores the language in a file, because the bot detects it but the worker process needs it too. */
export class LabLanguage {
  readonly #file: string
  #browserLanguage: Language | undefined

  constructor(file: string) {
    this.#file = file
  }

  read(): Language {
    if (!existsSync(this.#file)) return 'en'
    return pickLanguage(readFileSync(this.#file, 'utf8')) ?? 'en'
  }

  /**
   * Adopts the browser's language, but only when it changes. That way a user who writes Spanish in an English browser
   * keeps getting Spanish.
   */
  noteBrowser(locales: readonly string[]): void {
    const language = pickLanguage(...locales) ?? this.#browserLanguage ?? 'en'
    if (language !== this.#browserLanguage) this.#write(language)
    this.#browserLanguage = language
  }

  /**
   * Wraps a handler so that each typed message updates the language, from the user's preference or the message's text.
   */
  observe(handler: Handler, { preferences, catalogue }: DispatchServices): Handler {
    return {
      click: (clicked) => handler.click(clicked),
      handleLine: async (line) => {
        const { typed, parsed } = line
        this.noteBrowser(typed.locales)
        await handler.handleLine(line)

        const language = (await preferences.language(typed.identity)) ?? languageOfLine(parsed, catalogue)
        if (language) this.#write(language)
      },
    }
  }

  /** Replaces the file atomically, so that the worker never reads it half-written. */
  #write(language: Language): void {
    writeFileSync(`${this.#file}.new`, language)
    renameSync(`${this.#file}.new`, this.#file)
  }
}
