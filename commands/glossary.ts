/**
 * The `glossary` command, which explains a term such as quorum or fencing, or lists all terms if none is given. It also
 * answers plain questions such as "what is fencing".
 */
import { z } from 'zod'
import { answer, defineCommand } from '../src/core/command.ts'
import { arg } from '../src/core/values/args.ts'
import { closestTerms, findTerm, terms } from '../src/features/course/glossary.ts'
import { examples, phrases, text } from './glossary.text.ts'

export default defineCommand({
  role: 'anyone',
  risk: 'reads',
  scope: 'no-cluster',
  args: z.object({ term: arg.text().optional() }),
  positionals: ['term'],
  text,
  phrases,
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
