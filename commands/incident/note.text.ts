/** The texts, phrases and examples of `incident note`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Add a note to the timeline of an incident',
    act: 'Add a note',
    aliases: [],
    args: { incident: 'Id. Default: the only open incident', text: 'The note' },
    strings: { title: 'Note: {title}', done: 'Note added to incident {id}' },
  },
  es: {
    summary: 'Agregar una nota a la historia de un incidente',
    act: 'Agregar una nota',
    aliases: ['nota'],
    args: { incident: 'Id. Por defecto: el único incidente abierto', text: 'La nota' },
    strings: { title: 'Nota: {title}', done: 'Nota agregada al incidente {id}' },
  },
})

export const phrases: Phrases = {
  en: [['(|add a|incident|add an incident) note {text}', 'text:{text}']],
  es: [['anota {text}', 'text:{text}']],
}

export const examples: Example[] = [
  { input: 'incident note i-4f2a9c the switch in rack 2 was off', answers: true },
  { input: 'incident note i-4f2a9c', asks: true },
  { input: 'incident note the switch in rack 2 was off', refuses: 'which-incident' },
  { input: 'incident note i-nothing text:"no such"', refuses: 'unknown-incident' },
]
