/** The texts, phrases and examples of `learn check`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Check your task; says what is still missing',
    act: 'Check my task',
    aliases: [],
    args: {},
  },
  es: {
    summary: 'Comprobar tu tarea; dice qué falta',
    act: 'Revisar mi tarea',
    aliases: ['comprobar', 'revisar', 'verificar'],
    args: {},
  },
})

export const phrases: Phrases = {
  en: ['check my (exercise|answer|homework)', 'did I pass the exercise'],
  es: ['revisa mi ejercicio'],
}

export const examples: Example[] = [{ input: 'learn check', refuses: 'course-off' }]
