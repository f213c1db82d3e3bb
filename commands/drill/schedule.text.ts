/** The texts, phrases and examples of `drill schedule`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'
import { drillArgumentTexts } from '../../src/features/drills/arguments.ts'

export const text = defineTexts({
  en: {
    summary: 'Run a drill regularly; without a node, list the schedules',
    act: 'Schedule drills',
    aliases: [],
    args: {
      ...drillArgumentTexts.en,
      when: 'When: every month first tuesday 10:00, every monday 03:00, or cron',
      notice: 'How long before each drill it is announced',
      window: 'How much later it may start if something is in its way',
      tz: 'Time zone. Default: yours',
    },
    strings: {
      title: 'Schedule drills on {node}, {when}?',
      next: 'Next drills',
      clicks:
        'Not possible in the web interface. Put it in a calendar, and each time select node {node}, then Shutdown.',
      lasts: 'The approval is valid for one year. A drill that would do more than this is skipped.',
    },
    errors: {
      'no-time': {
        says: 'Unknown time: "{given}". Give days and a time, or cron: when:"0 10 * * 2#1".',
        hint: 'drill schedule {node} every month first tuesday 10:00',
      },
      'too-often': {
        says: '"{given}" is more than once an hour.',
        hint: 'drill schedule {node} every monday 10:00',
      },
      'no-zone': {
        says: 'Unknown time zone: "{given}"',
        hint: 'drill schedule {node} when:"{when}" tz:America/Guayaquil',
      },
      'checks-failed': {
        says: 'Drills on {node} cannot be scheduled yet:\n{checks}',
        hint: 'drill plan {node} kind:{options}',
      },
    },
  },
  es: {
    summary: 'Ejecutar un simulacro con regularidad; sin nodo, mostrar los programas',
    act: 'Programar simulacros',
    aliases: ['programar'],
    args: {
      ...drillArgumentTexts.es,
      when: 'Cuándo: cada mes primer martes 10:00, cada lunes 03:00, o cron',
      notice: 'Cuánto antes de cada simulacro se anuncia',
      window: 'Cuánto más tarde puede empezar si algo lo impide',
      tz: 'Zona horaria. Por defecto: la tuya',
    },
    strings: {
      title: '¿Programar simulacros en {node}, {when}?',
      next: 'Próximos simulacros',
      clicks:
        'No es posible en la interfaz web. Anótalo en un calendario, y cada vez selecciona el nodo {node}, luego Shutdown.',
      lasts: 'La aprobación vale por un año. Un simulacro que haría más que esto se omite.',
    },
    errors: {
      'no-time': {
        says: 'Hora desconocida: "{given}". Indica días y una hora, o cron: when:"0 10 * * 2#1".',
        hint: 'drill schedule {node} cada mes primer martes 10:00',
      },
      'too-often': {
        says: '"{given}" es más de una vez por hora.',
        hint: 'drill schedule {node} cada lunes 10:00',
      },
      'no-zone': 'Zona horaria desconocida: "{given}"',
      'checks-failed': 'En {node} todavía no se pueden programar simulacros:\n{checks}',
    },
  },
})

export const phrases: Phrases = {
  en: [
    'schedule a (drill|failover test) {node}',
    '(monthly|daily) drill {node}',
    'show drill schedule?',
    '(next drill|scheduled drills)?',
  ],
  es: ['programar un simulacro {node}'],
}

export const examples: Example[] = [
  { input: 'drill schedule pve1 every month first tuesday 10:00 accept:web1', plans: 'drill-schedule' },
  {
    input: 'drill schedule pve1 when:"0 3 * * 6L" accept:web1 notice:1d tz:America/Guayaquil',
    plans: 'drill-schedule',
  },
  { input: 'drill schedule', answers: true },
  { input: 'drill schedule pve1', asks: true },
  { input: 'drill schedule pve1 every now and then', refuses: 'no-time' },
  { input: 'drill schedule pve1 when:"*/5 * * * *" accept:web1', refuses: 'too-often' },
  { input: 'drill schedule pve1 every monday 10:00', refuses: 'checks-failed' },
]
