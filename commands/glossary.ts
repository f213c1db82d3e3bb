/**
 * The `glossary` command, which explains a term such as quorum or fencing, or lists all terms if none is given. It also
 * answers plain questions such as "what is fencing".
 */
import { z } from 'zod'
import { answer, defineCommand, type Phrase } from '../src/core/command.ts'
import type { Language } from '../src/core/language.ts'
import { arg } from '../src/core/values/args.ts'
import { closestTerms, findTerm, terms } from '../src/features/course/glossary.ts'
import { examples, text } from './glossary.text.ts'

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

export default defineCommand({
  aliases: { es: ['glosario'] },
  role: 'anyone',
  risk: 'reads',
  cluster: false,
  args: z.object({ term: arg.text().optional() }),
  positionals: ['term'],
  text,
  phrases: {
    en: [
      ...questionsAbout('en', 'what is'),
      ['what are snapshots', 'term:snapshot'],
      ['what are backups', 'term:backup'],
    ],
    es: questionsAbout('es', 'qué es'),
  },
  examples,
  plan({ args, caller, translate, userError }) {
    const { language } = caller
    const sortedTerms = terms.map((term) => term[language]).sort((a, b) => a.name.localeCompare(b.name, language))

    if (args.term === undefined) {
      return answer({
        title: translate('title'),
        // Slack and Discord truncate a table this long, so list all the names in the text above it as well.
        text: sortedTerms.map(({ name }) => name).join(' · '),
        table: {
          columns: [translate('term'), translate('meaning')],
          rows: sortedTerms.map(({ name, means }) => [name, means]),
        },
      })
    }

    const term = findTerm(args.term)
    if (!term) {
      const closest = closestTerms(args.term).map((term) => `\`glossary ${term[language].name.toLowerCase()}\``)
      throw userError('unknown-term', { given: args.term.slice(0, 80), lines: closest.join(', ') || '`glossary`' })
    }

    const { name, means } = term[language]
    return answer({ title: name, text: `${means}\n${translate('more', { command: term.command })}` })
  },
})
