/** Builds the title of a command's form and buttons from the `act` text in the command's file. */
import type { Language } from '../../core/language.ts'
import type { Entry } from '../catalogue.ts'
import { readWording, type Wordings } from './wording.ts'

/** The titles of commands that share their file with another command, but need different words. */
const titlesBySecondName: Wordings = {
  'ct list': ['List containers', 'Ver los contenedores'],
}

/**
 * Returns the command's title. `subject` replaces the words in brackets, so "Start [a guest]" becomes "Start web1". If
 * the title has no brackets, the subject is appended after a colon.
 */
export function titleAct({ path, command }: Entry, language: Language, subject?: string): string {
  const { act, summary } = command.text[language]
  const title = readWording(titlesBySecondName, path, language) ?? act ?? summary
  if (subject === undefined) return title.replace(/[[\]]/g, '')
  return title.includes('[') ? title.replace(/\[[^[\]]*\]/, () => subject) : `${title}: ${subject}`
}

const firstArticle: Record<Language, RegExp> = { en: / (?:an?|the)(?= )/, es: / (?:una?|el|las?|los)(?= )/ }

/** Returns the label of the button that sends a command's form: its title without the article, such as "Create VM". */
export function labelSubmit(entry: Entry, language: Language): string {
  const title = titleAct(entry, language)
  // A condition such as "If a node fails" needs its article.
  return /^(?:If|Si) /.test(title) ? title : title.replace(firstArticle[language], '')
}
