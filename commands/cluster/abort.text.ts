/** The texts, phrases and examples of `cluster abort`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Abort the countdown to the shutdown in a power cut',
    act: 'Abort the shutdown',
    aliases: [],
    args: {},
    strings: { title: 'Abort the shutdown of {cluster}', click: 'Press Abort on the card of the power failure' },
    errors: { 'no-countdown': { says: 'No countdown to a shutdown is running.', hint: 'ups' } },
  },
  es: {
    summary: 'Abortar la cuenta regresiva del apagado en un corte de energía',
    act: 'Cancelar el apagado',
    aliases: ['abortar'],
    args: {},
    strings: { title: 'Abortar el apagado de {cluster}', click: 'Pulsa Abortar en la tarjeta del corte de energía' },
    errors: { 'no-countdown': 'No hay ninguna cuenta regresiva para un apagado.' },
  },
})

export const phrases: Phrases = {
  en: ['(abort|stop) the countdown'],
  es: ['(abortar|detener) la cuenta regresiva'],
}

export const examples: Example[] = [{ input: 'cluster abort', refuses: 'no-countdown' }]
