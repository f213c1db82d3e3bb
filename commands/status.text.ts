/** The texts, phrases and examples of `status`. */

import type { Example, Phrases } from '../src/core/command.ts'
import { defineTexts } from '../src/core/language.ts'
import { statusTexts } from '../src/features/health/status-texts.ts'

export const text = defineTexts({
  en: {
    summary: 'The cluster on one card: quorum, nodes, high availability, storage, tasks, jobs',
    act: 'Show the status',
    aliases: [],
    args: {},
    strings: statusTexts.en,
  },
  es: {
    summary: 'El clúster en una tarjeta: quórum, nodos, alta disponibilidad, almacenamiento, tareas, trabajos',
    act: 'Ver el estado',
    aliases: ['estado'],
    args: {},
    strings: statusTexts.es,
  },
})

export const phrases: Phrases = {
  en: [
    "(status|overview|what's going on|cluster|cluster status|cluster info|pvesh get resources)",
    '(is everything ok|is everything running|what should I do|how is everything|how is the cluster|all good)',
  ],
  es: ['(todo bien|cómo está todo|qué pasa|estado del clúster)'],
}

export const examples: Example[] = [{ input: 'status', answers: true }]
