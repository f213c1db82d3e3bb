/** The texts, phrases and examples of `recap`. */

import type { Example, Phrases } from '../src/core/command.ts'
import { defineTexts } from '../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Tell what happened: incidents, who changed what, and failed backups',
    act: 'Show what happened',
    aliases: [],
    args: {
      guest: 'Only this VM, container or node',
      since: 'Such as 8h, 2d, yesterday, 22:00, mon or 2026-12-24. Default: 24h. At most 30 days',
      all: 'Attach every line as a file',
    },
    errors: {
      'bad-since': {
        says: '"{given}" is no time. Give one such as 8h, 2d, yesterday, 22:00, mon or 2026-12-24.',
        hint: 'recap {subject}since:yesterday',
      },
      'since-in-future': { says: '"{given}" is in the future.', hint: 'recap {subject}since:24h' },
      'since-too-early': { says: 'A recap goes back {days} days at most.', hint: 'recap {subject}since:{days}d' },
    },
  },
  es: {
    summary: 'Contar qué pasó: incidentes, quién cambió qué y respaldos fallidos',
    act: 'Ver qué pasó',
    aliases: ['recuento'],
    args: {
      guest: 'Solo esta VM, este contenedor o este nodo',
      since: 'Como 8h, 2d, ayer, 22:00, lunes o 2026-12-24. Por defecto: 24h. Máximo 30 días',
      all: 'Adjuntar todas las líneas en un archivo',
    },
    errors: {
      'bad-since': {
        says: '«{given}» no es un momento. Indica uno como 8h, 2d, ayer, 22:00, lunes o 2026-12-24.',
        hint: 'recap {subject}since:ayer',
      },
      'since-in-future': '«{given}» está en el futuro.',
      'since-too-early': 'Un recuento abarca {days} días como máximo.',
    },
  },
})

export const phrases: Phrases = {
  en: [
    '(what happened|what did I miss) (|last night|over the weekend)',
    '(catch me up|tldr)',
    'summary of (last night|the weekend)',
    ['summary of the last {duration}', 'since:{duration}'],
    'what (changed|was changed)',
    'who changed (stuff|anything) today',
    '(what happened to|did something happen to|who did) {guest}',
    ['(what happened to|did something happen to|who did) {node}', 'guest:{node}'],
    'who (|rebooted|stopped|started|shut down|deleted|migrated|changed) {guest}',
    ['who (|rebooted|shut down|updated|drained) {node}', 'guest:{node}'],
    'who (changed|messed with|raised) (|the memory of|the cores of|the disk of) {guest}',
    'did anyone (reboot|stop|start|shut down|migrate|change) {guest}?',
    ['did anyone (reboot|shut down|update|drain) {node}?', 'guest:{node}'],
    'who (deleted|stopped|rebooted|migrated) a vm',
    '(any|were there) problems last night',
    'did anything (break|happen) while I was (asleep|away|out)',
    '(handover|shift) (notes|report|handover)',
  ],
  es: [
    'qué pasó (|anoche|el fin de semana)',
    '(qué me perdí|novedades|qué cambió|ponme al día|entrega de turno)',
    'qué cambios hubo (|hoy|ayer)',
    'resumen de (anoche|el fin de semana)',
    ['resumen de las últimas {duration}', 'since:{duration}'],
    'qué (pasó|hubo) con {guest}',
    ['qué (pasó|hubo) con {node}', 'guest:{node}'],
    'quién (apagó|reinició|detuvo|eliminó|migró) {guest}',
    ['quién (apagó|reinició) {node}', 'guest:{node}'],
  ],
}

export const examples: Example[] = [
  { input: 'recap', answers: true },
  { input: 'recap web1 since:yesterday', answers: true },
  { input: 'recap pve2 since:8h', answers: true },
  { input: 'recap since:90d', refuses: 'since-too-early' },
]
