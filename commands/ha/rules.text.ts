/** The texts, phrases and examples of `ha rules`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { text as listText } from './group/list.text.ts'

export const text = {
  en: { ...listText.en, summary: 'List the affinity rules of HA: the same as ha groups', act: 'List HA rules' },
  es: {
    ...listText.es,
    summary: 'Listar las reglas de afinidad de HA: lo mismo que ha groups',
    act: 'Ver las reglas de HA',
    aliases: ['reglas'],
  },
}

export const phrases: Phrases = {
  en: ['(|ha|affinity) rules', 'affinity'],
  es: ['reglas de ha'],
}

export const examples: Example[] = [{ input: 'ha rules', answers: true }]
