/** The texts, phrases and examples of `glossary`. */

import type { Example, Phrase, Phrases } from '../src/core/command.ts'
import { defineTexts, type Language } from '../src/core/language.ts'
import { terms } from '../src/features/course/glossary.ts'

export const text = defineTexts({
  en: {
    summary: 'Explain a term, such as quorum or fencing',
    act: 'Explain [a term]',
    aliases: [],
    args: { term: 'Term. Default: all' },
    strings: { title: 'Glossary', term: 'Term', meaning: 'Meaning', more: 'Try: `/pve {command}`' },
    errors: {
      'unknown-term': { says: 'Unknown term: "{given}".', hint: 'See {lines}' },
    },
  },
  es: {
    summary: 'Explicar un término, como quórum o fencing',
    act: 'Explicar [un término]',
    aliases: ['glosario'],
    args: { term: 'Término. Por defecto: todos' },
    strings: { title: 'Glosario', term: 'Término', meaning: 'Significado', more: 'Prueba: `/pve {command}`' },
    errors: {
      'unknown-term': { says: 'Término desconocido: «{given}».', hint: 'Mira {lines}' },
    },
  },
})

/**
 * Builds the free-text phrases that ask about each term and its synonyms, such as "what is fencing". We list them all
 * because a wildcard would also match "what is web1", which is a question about a guest.
 */
function questionsAbout(language: Language, question: string): Phrase[] {
  // Each term has a `name`, synonyms (`also`) and a flag for names that are a state (`isState`).
  return terms.flatMap(({ [language]: { name, also = [], isState } }) => {
    const questions = [isState ? `what does ${name} mean` : `${question} ${name}`]
    questions.push(...also.map((word) => `${question} ${word}`))
    return questions.map((text): Phrase => [text, `term:${name.replaceAll(' ', '_')}`])
  })
}

export const phrases: Phrases = {
  en: [
    ...questionsAbout('en', 'what is'),
    ['what are snapshots', 'term:snapshot'],
    ['what are backups', 'term:backup'],
  ],
  es: questionsAbout('es', 'qué es'),
}

export const examples: Example[] = [
  { input: 'glossary', answers: true },
  { input: 'glossary quorum', answers: true },
  { input: 'glossary weather', refuses: 'unknown-term' },
]
