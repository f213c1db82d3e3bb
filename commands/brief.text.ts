/** The texts, phrases and examples of `brief`. */

import type { Example, Phrases } from '../src/core/command.ts'
import { defineTexts } from '../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Post the health report in this channel every day',
    act: 'Daily health report',
    aliases: [],
    args: { at: 'In your time zone: 08:00, mon..fri 08:00, or off' },
    strings: {
      title: 'Brief for {cluster} in this channel: {when} ({tz})',
      next: 'The next one comes on {time}. To stop it: `/pve brief off`',
      none: 'This channel gets no brief for {cluster}',
      start: 'To get one every day: `/pve brief 08:00`',
    },
    errors: {
      'bad-brief-time': {
        says: '"{at}" is not one time of day, such as 08:00 or mon..fri 08:00.',
        hint: 'For a daily report: `brief 08:00`. For what has happened: `recap`.',
      },
    },
  },
  es: {
    summary: 'Publicar cada día el informe de salud en este canal',
    act: 'Informe diario de salud',
    aliases: ['resumen'],
    args: { at: 'En tu zona horaria: 08:00, de lunes a viernes 08:00, o bien off' },
    strings: {
      title: 'Resumen de {cluster} en este canal: {when} ({tz})',
      next: 'El próximo llega el {time}. Para desactivarlo: `/pve brief off`',
      none: 'Este canal no recibe un resumen de {cluster}',
      start: 'Para recibir uno cada día: `/pve brief 08:00`',
    },
    errors: {
      'bad-brief-time': {
        says: '«{at}» no es una hora del día, como 08:00 o de lunes a viernes 08:00.',
        hint: 'Para un informe diario: `brief 08:00`. Para saber qué pasó: `recap`.',
      },
    },
  },
})

export const phrases: Phrases = {
  en: [
    '(|send me a|schedule a) daily (report|summary|brief|digest) (|{time})',
    '(summary|report|health report) every morning',
  ],
  es: ['mándame el reporte diario {time}'],
}

export const examples: Example[] = [
  { input: 'brief 08:00', answers: true },
  { input: 'brief mon..fri 07:30', answers: true },
  { input: 'brief off', answers: true },
  { input: 'brief 25:00', refuses: 'bad-brief-time' },
]
