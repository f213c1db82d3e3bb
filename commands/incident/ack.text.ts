/** The texts, phrases and examples of `incident ack`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Acknowledge an incident: alerts stop while you work on it',
    act: 'Acknowledge [an incident]',
    aliases: [],
    args: {
      incident: 'Id. Default: the only open incident',
      for: 'How long before it alerts again',
    },
    strings: { title: 'Acknowledge: {title}', for: 'Duration' },
  },
  es: {
    summary: 'Reconocer un incidente: las alertas se detienen mientras lo atiendes',
    act: 'Reconocer [un incidente]',
    aliases: ['reconocer'],
    args: {
      incident: 'Id. Por defecto: el único incidente abierto',
      for: 'Después de cuánto tiempo se alerta otra vez',
    },
    strings: { title: 'Reconocer: {title}', for: 'Duración' },
  },
})

export const phrases: Phrases = {
  en: [
    "(ack|got it|I'm on it|looking into it) (|the alert|{incident})",
    '(mute|stop) the alerts',
    '(stop paging|stop spamming|snooze|shut up)',
    'take the incident',
  ],
  es: ['(enterado|yo me encargo|estoy en eso)', 'silenciar las alertas', 'confirmar la alerta'],
  fillers: {
    en: '{node}, mark, assign, looking, checking, down, page, know, awake, up, was',
    es: 'marca, dar, despierto, voy',
  },
}

export const examples: Example[] = [
  { input: 'incident ack', refuses: 'which-incident' },
  { input: 'incident ack i-4f2a9c for:4h', answers: true },
  { input: 'incident ack i-0ver00', refuses: 'incident-over' },
]
