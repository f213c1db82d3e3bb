/** The texts, phrases and examples of `incident take`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Take over an incident that a colleague has acknowledged',
    act: 'Take over [an incident]',
    aliases: ['takeover'],
    args: { incident: 'Id. Default: the only open incident' },
    strings: { title: 'Take over: {title}' },
  },
  es: {
    summary: 'Asumir un incidente que otra persona reconoció',
    act: 'Asumir [un incidente]',
    aliases: ['asumir', 'tomar'],
    args: { incident: 'Id. Por defecto: el único incidente abierto' },
    strings: { title: 'Asumir: {title}' },
  },
})

export const phrases: Phrases = {
  en: ['take over (|the incident)', "I'll take this over"],
  es: ['asumir el incidente'],
}

export const examples: Example[] = [
  { input: 'incident take i-4f2a9c', answers: true },
  { input: 'incident take i-0ver00', refuses: 'incident-over' },
]
