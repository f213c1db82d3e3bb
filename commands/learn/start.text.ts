/** The texts, phrases and examples of `learn start`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Start the course, show your lesson again, or open another one',
    act: 'Open the lesson',
    aliases: [],
    args: { lesson: 'Number. Another lesson replaces your simulated cluster. Default: the open one' },
  },
  es: {
    summary: 'Empezar el curso, volver a ver tu lección o abrir otra',
    act: 'Abrir la lección',
    aliases: ['empezar', 'iniciar', 'comenzar'],
    args: { lesson: 'Número. Otra lección reemplaza tu clúster simulado. Por defecto: la abierta' },
  },
})

export const phrases: Phrases = {
  en: ['(tutorial|teach me|I want to learn proxmox|start the course)', 'lesson {number}'],
  es: ['(quiero aprender|empezar el curso|enséñame)', 'lección {number}'],
}

export const examples: Example[] = [
  { input: 'learn start', refuses: 'course-off' },
  { input: 'learn start 1', refuses: 'course-off' },
]
