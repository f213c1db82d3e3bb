/** The texts, phrases and examples of `backup test schedule`. */

import type { Example, Phrases } from '../../../src/core/command.ts'
import { defineTexts } from '../../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Test backups regularly: restore, boot and delete a copy of one guest at a time',
    act: 'Schedule restore tests',
    aliases: [],
    args: {
      guests: 'all, or names or VMIDs with commas',
      when: 'When: every sunday 03:00, every day 05:00, or cron',
      window: 'For how long a run begins new tests',
      pool: 'Only the guests in this pool',
      tag: 'Only the guests with this tag',
      timeout: 'Seconds to wait for each guest agent',
      tz: 'Time zone. Default: yours',
    },
    strings: {
      title: 'Schedule restore tests, {when}?',
      guests: '{filter} ({count} now)',
      next: 'Next runs',
      window: 'Window',
      lasts: 'Each test writes a full copy of a guest, next to the original. The approval is valid for one year.',
      clicks:
        'Not possible in the web interface. Put it in a calendar, and each time restore a backup with a new VMID.',
    },
    errors: {
      'no-time': {
        says: 'Unknown time: "{given}". Give days and a time, or cron: when:"0 3 * * 0".',
        hint: 'backup test schedule {guests} every sunday 03:00',
      },
      'too-often': {
        says: '"{given}" is more than once an hour.',
        hint: 'backup test schedule {guests} every day 03:00',
      },
      'no-zone': {
        says: 'Unknown time zone: "{given}"',
        hint: 'backup test schedule {guests} when:"{when}" tz:America/Guayaquil',
      },
    },
  },
  es: {
    summary: 'Probar respaldos con regularidad: restaurar, arrancar y eliminar una copia a la vez',
    act: 'Programar pruebas',
    aliases: ['programar'],
    args: {
      guests: 'todos, o nombres o VMID con comas',
      when: 'Cuándo: cada domingo 03:00, todos los días 05:00, o cron',
      window: 'Durante cuánto tiempo una ejecución empieza pruebas nuevas',
      pool: 'Solo los guests de este pool',
      tag: 'Solo los guests con esta etiqueta',
      timeout: 'Segundos que se espera a cada guest agent',
      tz: 'Zona horaria. Por defecto: la tuya',
    },
    strings: {
      title: '¿Programar pruebas de restauración, {when}?',
      guests: '{filter} (ahora {count})',
      next: 'Próximas ejecuciones',
      window: 'Ventana',
      lasts: 'Cada prueba escribe una copia completa de un guest, junto al original. La aprobación vale por un año.',
      clicks:
        'No es posible en la interfaz web. Anótalo en un calendario, y cada vez restaura un respaldo con otro VMID.',
    },
    errors: {
      'no-time': {
        says: 'Hora desconocida: "{given}". Indica días y una hora, o cron: when:"0 3 * * 0".',
        hint: 'backup test schedule {guests} cada domingo 03:00',
      },
      'too-often': {
        says: '"{given}" es más de una vez por hora.',
        hint: 'backup test schedule {guests} todos los días 03:00',
      },
      'no-zone': 'Zona horaria desconocida: "{given}"',
    },
  },
})

export const phrases: Phrases = {
  en: [
    'schedule (restore|backup) tests',
    'regular restore tests',
    'test the backups regularly',
    ['(weekly restore tests|test the backups weekly|test the backups every week)', 'when:every_sunday_03:00'],
  ],
  es: ['programar pruebas de restauración', ['probar los respaldos cada semana', 'when:cada_domingo_03:00']],
}

export const examples: Example[] = [
  { input: 'backup test schedule all every sunday 03:00', plans: 'restore-test-schedule' },
  { input: 'backup test schedule web1,app1 every day 05:00 window:1h', plans: 'restore-test-schedule' },
  { input: 'backup test schedule all every sunday', plans: 'restore-test-schedule' },
  { input: 'backup test schedule', asks: true },
  { input: 'backup test schedule all every now and then', refuses: 'no-time' },
  { input: 'backup test schedule all when:"*/5 * * * *"', refuses: 'too-often' },
]
