/** The texts, phrases and examples of `vm resume`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Resume a paused VM',
    act: 'Resume [a VM]',
    aliases: [],
    title: 'Resume {guest}',
    running: 'Resuming {guest}',
    warning: 'Its clock was paused too, and is wrong until its system synchronizes it.',
    click: 'Click "Resume" at the top right',
  },
  es: {
    summary: 'Reanudar una VM en pausa',
    act: 'Reanudar [una VM]',
    aliases: ['reanudar'],
    title: 'Reanudar {guest}',
    running: 'Reanudando {guest}',
    warning: 'Su reloj también estuvo en pausa y atrasa hasta que su sistema lo sincronice.',
    click: 'Clic en «Resume», arriba a la derecha',
  },
})

export const phrases: Phrases = {
  en: ['(resume|continue) {guest}'],
  es: ['reanudar {guest}'],
}

export const examples: Example[] = [
  { input: 'vm resume web1', refuses: 'already-running' },
  { input: 'vm resume db1', refuses: 'not-running' },
]
