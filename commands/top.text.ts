/** The texts, phrases and examples of `top`. */

import type { Example, Phrase, Phrases } from '../src/core/command.ts'
import { defineTexts } from '../src/core/language.ts'
import type { Period } from '../src/features/usage/history-card.ts'

export const text = defineTexts({
  en: {
    summary: 'Who uses CPU, memory, disk and network now, and why a guest or node is slow',
    act: 'Show the load',
    aliases: [],
    args: {
      guest: 'VM, container or node. Default: the whole cluster',
      period: 'Show a graph of the guest over this period',
    },
    errors: {
      'period-needs-guest': {
        says: 'A graph of a period is drawn for one VM or container. Name one.',
        hint: 'top GUEST period:{period}',
      },
    },
  },
  es: {
    summary: 'Quién usa CPU, memoria, disco y red ahora, y por qué un guest o un nodo está lento',
    act: 'Ver la carga',
    aliases: ['consumo'],
    args: {
      guest: 'VM, contenedor o nodo. Por defecto: todo el clúster',
      period: 'Mostrar un gráfico del guest en este período',
    },
    errors: {
      'period-needs-guest': 'El gráfico de un período es de una VM o un contenedor. Indica cuál.',
    },
  },
})

/**
 * Builds free-text phrases such as "weekly graph of {guest}". The period comes first, because after the guest's name,
 * "week" would be parsed as the unit of a duration.
 */
const listPeriodPhrases = (subject: string, wordsByPeriod: Partial<Record<Period, string>>): Phrase[] =>
  Object.entries(wordsByPeriod).map(([period, words]) => [`${words} ${subject}`, `period:${period}`])

export const phrases: Phrases = {
  en: [
    '(|why is) {guest} slow',
    'what is slowing down {guest}',
    '{guest} iowait',
    ['(|why is) {node} slow', 'guest:{node}'],
    ['why is {node} (busy|overloaded)', 'guest:{node}'],
    [
      '(who is using|which vm is using|who is eating|what is eating|which vm is eating) (cpu|memory|disk io|network) on {node}',
      'guest:{node}',
    ],
    ['{node} (iowait|overloaded)', 'guest:{node}'],
    '(|why is) (everything|the cluster|the vms|the disk|the network) slow',
    '(slow|iowait|noisy neighbor|noisy neighbour)',
    '(who is using|which vm is using|who is eating|what is eating|which vm is eating) (cpu|all the cpu|memory|all the memory|disk io|the network|bandwidth)',
    '(who|what|something) is hogging (the disks|bandwidth)',
    'what is using all the bandwidth',
    '(vm|container) top',
    ['(iotop|iftop|iostat|vmstat) {node}', 'guest:{node}'],
    'which vm uses the most (cpu|memory)',
    'busiest vm',
    'hour graph of {guest}',
    ['(graph|chart|plot) of {guest}', 'period:day'],
    ['graph of {node} (|last week)', 'guest:{node} period:day'],
    ...listPeriodPhrases('(graph|chart|plot|cpu|memory|load) of {guest}', {
      week: '(week|last week|past week|weekly)',
      month: '(month|last month|past month|monthly)',
      year: '(year|last year|past year|yearly)',
    }),
  ],
  es: [
    '(|por qué) {guest} anda lentísima',
    ['por qué está lento {node}', 'guest:{node}'],
    'todo está lento',
    '(quién|qué máquina) (consume|se come) (más|toda) (cpu|memoria)',
    'máquinas más pesadas',
    'cuello de botella',
    ['(gráfica|gráfico) de {guest}', 'period:day'],
    ...listPeriodPhrases('(gráfica|gráfico|cpu|memoria|consumo) de {guest}', {
      week: '(semana|última semana|semana pasada|semanal)',
      month: '(mes|último mes|mensual)',
      year: '(año|último año|anual)',
    }),
  ],
}

export const examples: Example[] = [
  { input: 'top', answers: true },
  { input: 'top web1', answers: true },
  { input: 'top pve1', answers: true },
  { input: 'top web1 period:week', answers: true },
  { input: 'top pve1 period:week', refuses: 'period-needs-guest' },
  { input: 'top wbe1', refuses: 'unknown-guest-near' },
]
