/** The texts, phrases and examples of `ha groups`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { text as listText } from './group/list.text.ts'

export const text = {
  en: { ...listText.en, aliases: [] },
  es: { ...listText.es, aliases: ['grupos'] },
}

export const phrases: Phrases = {
  en: [
    '(|ha) groups',
    'ha-manager groupconfig',
    ['(|nodes of|vms in|who is in|where is) {group}?', 'of:{group}'],
    ['group of {guest}', 'of:{guest}'],
    ['show {node} in {group}', 'of:{node} in:{group}'],
    ['show {guest} in {group}', 'of:{guest} in:{group}'],
  ],
  es: ['grupos de ha'],
}

export const examples: Example[] = [{ input: 'ha groups', answers: true }]
