/** The texts and examples of `glossary`. */

import type { Example } from '../src/core/command.ts'
import { defineTexts } from '../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Explain a term, such as quorum or fencing',
    act: 'Explain [a term]',
    args: { term: 'Term. Default: all' },
    strings: { title: 'Glossary', term: 'Term', meaning: 'Meaning', more: 'Try: `/pve {command}`' },
    errors: {
      'unknown-term': { says: 'Unknown term: "{given}".', hint: 'See {lines}' },
    },
  },
  es: {
    summary: 'Explicar un término, como quórum o fencing',
    act: 'Explicar [un término]',
    args: { term: 'Término. Por defecto: todos' },
    strings: { title: 'Glosario', term: 'Término', meaning: 'Significado', more: 'Prueba: `/pve {command}`' },
    errors: {
      'unknown-term': { says: 'Término desconocido: «{given}».', hint: 'Mira {lines}' },
    },
  },
})

export const examples: Example[] = [
  { input: 'glossary', answers: true },
  { input: 'glossary quorum', answers: true },
  { input: 'glossary weather', refuses: 'unknown-term' },
]
