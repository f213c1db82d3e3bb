/** The texts, phrases and examples of `oncall swap`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'
import { coverageErrors } from '../../src/features/incidents/oncall/coverage.ts'

export const text = defineTexts({
  en: {
    summary: 'Swap the next on-call turns of two people',
    act: 'Swap on-call turns',
    aliases: [],
    args: { one: 'Name in the rotation', other: 'Another name in the rotation' },
    strings: {
      title: 'Swap the turns of {one} and {other}',
      turn: '{from} to {until}',
      done: 'Turns of {one} and {other} swapped',
    },
    errors: {
      ...coverageErrors.en,
      'no-such-pair': { says: 'Give two different people of the rotation: {people}.', hint: 'oncall who' },
    },
  },
  es: {
    summary: 'Intercambiar los próximos turnos de guardia de dos personas',
    act: 'Intercambiar guardias',
    aliases: ['cambiar'],
    args: { one: 'Nombre en la rotación', other: 'Otro nombre en la rotación' },
    strings: {
      title: 'Intercambiar los turnos de {one} y {other}',
      turn: '{from} a {until}',
      done: 'Turnos de {one} y {other} intercambiados',
    },
    errors: {
      ...coverageErrors.es,
      'no-such-pair': 'Indica dos personas distintas de la rotación: {people}.',
    },
  },
})

export const phrases: Phrases = {
  en: [['(swap|change) the shifts of {person} and {person}', 'one:{person} other:{person}'], 'swap shifts'],
  es: [['cambiar el turno de {person} con {person}', 'one:{person} other:{person}']],
}

export const examples: Example[] = [
  { input: 'oncall swap ana luis', answers: true },
  { input: 'oncall swap ana ana', refuses: 'no-such-pair' },
]
