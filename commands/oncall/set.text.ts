/** The texts, phrases and examples of `oncall set`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'
import { coverageErrors } from '../../src/features/incidents/oncall/coverage.ts'

export const text = defineTexts({
  en: {
    summary: 'Put a person on call from now on',
    act: 'Put [a person] on call',
    aliases: [],
    args: { person: 'Mention or name of somebody in the rotation', for: 'Duration' },
    strings: {
      title: 'Put {person} on call',
      before: 'On call until now',
      until: 'Until',
      done: '{person} is on call',
      doneFor: '{person} is on call for {clusters}',
      none: 'nobody',
    },
    errors: {
      ...coverageErrors.en,
      'not-in-rotation': {
        says: '{given} is not in the rotation: {people}. An admin changes it with `oncall rotation`.',
        hint: '{next}',
      },
    },
  },
  es: {
    summary: 'Poner a una persona de guardia desde ahora',
    act: 'Poner de guardia',
    aliases: ['asignar'],
    args: { person: 'Mención o nombre de alguien de la rotación', for: 'Duración' },
    strings: {
      title: 'Poner a {person} de guardia',
      before: 'De guardia hasta ahora',
      until: 'Hasta',
      done: '{person} está de guardia',
      doneFor: '{person} está de guardia para {clusters}',
      none: 'nadie',
    },
    errors: {
      ...coverageErrors.es,
      'not-in-rotation': '{given} no está en la rotación: {people}. Un administrador la cambia con `oncall rotation`.',
    },
  },
})

export const phrases: Phrases = {
  en: [['(put|make|set) {person} on call', 'person:{person}'], 'put me on call'],
  es: [['poner a {person} de guardia', 'person:{person}']],
}

export const examples: Example[] = [
  { input: 'oncall set luis for:8h', answers: true },
  { input: 'oncall set pedro', refuses: 'not-in-rotation' },
]
