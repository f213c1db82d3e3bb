/** The texts, phrases and examples of `learn speed`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Show or change how fast time passes in your simulated cluster',
    act: 'Simulation speed',
    aliases: ['clock'],
    args: { speed: 'Simulated seconds per real second. Default: show it' },
    strings: {
      title: 'The clock of your cluster runs at ×{speed}',
      usage: 'Cards report simulated time. Fast: `/pve learn speed 10`. Real time: `/pve learn speed 1`.',
    },
  },
  es: {
    summary: 'Mostrar o cambiar qué tan rápido pasa el tiempo en tu clúster simulado',
    act: 'Velocidad de simulación',
    aliases: ['velocidad', 'reloj'],
    args: { speed: 'Segundos simulados por segundo real. Por defecto: mostrarla' },
    strings: {
      title: 'El reloj de tu clúster va a ×{speed}',
      usage:
        'Las tarjetas muestran el tiempo simulado. Rápido: `/pve aprender velocidad 10`. Tiempo real: `/pve aprender velocidad 1`.',
    },
  },
})

export const phrases: Phrases = {
  en: ['(lesson|simulation) speed'],
  es: ['velocidad de la lección'],
}

export const examples: Example[] = [{ input: 'learn speed 10', refuses: 'course-off' }]
