/** The texts, phrases and examples of `incident show`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Show an incident and its timeline',
    act: 'Show the incident',
    aliases: [],
    args: { incident: 'Id. Default: the newest open incident' },
  },
  es: {
    summary: 'Mostrar un incidente y su historia',
    act: 'Ver el incidente',
    aliases: ['ver', 'mostrar'],
    args: { incident: 'Id. Por defecto: el incidente abierto más reciente' },
  },
})

export const phrases: Phrases = {
  en: ['{incident}', '(why|what is) (this alert|was I paged)', 'incident (details|timeline)'],
  es: ['por qué me llegó esta alerta'],
}

export const examples: Example[] = [
  { input: 'incident show', answers: true },
  { input: 'incident show i-4f2a9c', answers: true },
  { input: 'incident show i-nothing', refuses: 'unknown-incident' },
]
