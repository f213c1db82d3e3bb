/** The texts, phrases and examples of `incident resolve`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Resolve an incident',
    act: 'Resolve [an incident]',
    aliases: [],
    args: { incident: 'Id. Default: the only open incident', why: 'Why, for the timeline' },
    strings: { title: 'Resolve: {title}' },
  },
  es: {
    summary: 'Resolver un incidente',
    act: 'Resolver [un incidente]',
    aliases: ['resolver'],
    args: { incident: 'Id. Por defecto: el único incidente abierto', why: 'Por qué, para la historia' },
    strings: { title: 'Resolver: {title}' },
  },
})

export const phrases: Phrases = {
  en: [
    '(resolve|close|end) the incident',
    'resolve {incident}',
    "(it's fixed|false alarm) (|, close the incident)",
    '(resolve|close) it',
    '(mark|set) (|the incident) resolved',
  ],
  es: ['(cierra el incidente|ya quedó|falsa alarma)'],
}

export const examples: Example[] = [
  { input: 'incident resolve i-77b1e0 the disk was replaced', answers: true },
  { input: 'incident resolve i-0ver00', refuses: 'incident-over' },
]
