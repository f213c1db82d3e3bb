import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { type Language, pickLanguage } from '../core/language.ts'
import type { Dispatch } from '../dialog/dispatch.ts'
import { languageOfLine } from '../dialog/resolver/guess-line.ts'
import type { DispatchServices } from '../orders/events.ts'

type Handler = Pick<Dispatch, 'handleLine' | 'click'>

/**
 * The language of the person who uses the lab, for cards that answer no command, such as incidents. The bot learns it and the
 * worker needs it, so it is kept in a file.
 */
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

  /** Only a change counts, so that somebody who writes Spanish in an English browser keeps Spanish. */
  noteBrowser(locales: readonly string[]): void {
    const language = pickLanguage(...locales) ?? this.#browserLanguage ?? 'en'
    if (language !== this.#browserLanguage) this.#write(language)
    this.#browserLanguage = language
  }

  /** Returns a handler that also learns from each typed line. */
  observe(handler: Handler, { preferences, catalogue }: DispatchServices): Handler {
    return {
      click: (clicked) => handler.click(clicked),
      handleLine: async (typed) => {
        this.noteBrowser(typed.locales)
        await handler.handleLine(typed)

        const language = (await preferences.language(typed.identity)) ?? languageOfLine(typed.text, catalogue)
        if (language) this.#write(language)
      },
    }
  }

  #write(language: Language): void {
    writeFileSync(`${this.#file}.new`, language)
    renameSync(`${this.#file}.new`, this.#file)
  }
}
