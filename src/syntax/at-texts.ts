/**
 * The English and Spanish texts for the `at:` argument, which schedules a job for later: its description, its examples
 * and its error messages.
 */
import { defineTexts, defineTranslation } from '../core/language.ts'

const en = {
  description: 'Run it later, at this time',
  examples: ['tonight', '22:00', 'in 2h', 'tomorrow 06:00', 'sat 22:00'] as readonly string[],
} as const

/** The description and examples of `at:` for autocompletion and help. */
export const atStrings = defineTexts({
  en,
  es: {
    description: 'Ejecutarlo más tarde, a esta hora',
    examples: ['esta noche', '22:00', 'en 2h', 'mañana 06:00', 'sáb 22:00'],
  },
})

/**
 * The errors for a command with `at:`, by code. `says` explains the problem, and `hint` suggests what to do. `{bare}`
 * is the command line without its time.
 */
export const atErrorsEn = {
  'at-unreadable': {
    says: '"{given}" is not a time that I can read. Nothing was scheduled.',
    hint: 'Write it like `at:02:00`, `at:sat 22:00`, `at:in 2h` or `at:2027-01-03 02:00`.',
  },
  'at-day-alone': {
    says: '"{given}" names a day, but no time of day. Nothing was scheduled.',
    hint: 'Add the time, as in `at:tomorrow 06:00`.',
  },
  'at-past': {
    says: '"{given}" has passed: it is {time}. Nothing was scheduled.',
    hint: 'Name a later time. A time without a day, such as `at:02:00`, means the next one.',
  },
  'at-skipped': {
    says: '"{given}" does not exist in {tz}: the clocks go forward over it. Nothing was scheduled.',
    hint: 'The first time after that: `{bare} at:"{next}"`',
  },
  'at-too-far': {
    says: '"{given}" is more than a year away. Nothing was scheduled.',
    hint: 'Name a time within a year.',
  },
  'at-only-answers': {
    says: '{command} answers at once and runs no job, so it cannot be scheduled.',
    hint: 'To send it now: `{bare}`',
  },
  'at-nothing-to-do': {
    says: 'Nothing was scheduled: at present this line changes nothing, and only answers "{answer}".',
    hint: 'To see that answer: `{bare}`',
  },
  'at-acts-at-once': {
    says: '{command} takes effect at once, so it cannot be scheduled. Nothing was changed.',
    hint: 'To do it now: `{bare}`',
  },
  'at-needs-person': {
    says: 'This cannot be scheduled: while it runs, somebody must be there, such as to give a password or to paste a line. Nothing was changed.',
    hint: 'Send it when you can attend to it: `{bare}`',
  },
  'at-planned-once': {
    says: '{command} cannot be scheduled, because its file could not be checked again at that time. Nothing was changed.',
    hint: 'To do it now: `{bare}`',
  },
  'at-has-schedule': {
    says: '{command} takes its time as `when:`. Nothing was changed.',
    hint: 'help {command}',
  },
} as const

export const atErrorsEs = defineTranslation(atErrorsEn, {
  'at-unreadable': {
    says: '«{given}» no es una hora que yo pueda leer. No se programó nada.',
    hint: 'Escríbela como `02:00`, `sáb 22:00`, `en 2h` o `2027-01-03 02:00`.',
  },
  'at-day-alone': {
    says: '«{given}» indica un día, pero no la hora. No se programó nada.',
    hint: 'Agrega la hora, como en `mañana 06:00`.',
  },
  'at-past': {
    says: '«{given}» ya pasó: ahora es {time}. No se programó nada.',
    hint: 'Indica una hora posterior. Una hora sin día, como `02:00`, es la próxima.',
  },
  'at-skipped': {
    says: '«{given}» no existe en {tz}: el reloj se adelanta y salta esa hora. No se programó nada.',
    hint: 'La primera hora después del cambio: `{bare} at:"{next}"`',
  },
  'at-too-far': {
    says: 'Falta más de un año para «{given}». No se programó nada.',
    hint: 'Indica una hora dentro de los próximos doce meses.',
  },
  'at-only-answers': {
    says: '`{command}` responde al instante y no ejecuta un trabajo, así que no se puede programar.',
    hint: 'Para enviarlo ahora: `{bare}`',
  },
  'at-nothing-to-do': {
    says: 'No se programó nada: por ahora esta línea no cambia nada y solo responde «{answer}».',
    hint: 'Para ver esa respuesta: `{bare}`',
  },
  'at-acts-at-once': {
    says: '`{command}` tiene efecto de inmediato, así que no se puede programar. No cambió nada.',
    hint: 'Para hacerlo ahora: `{bare}`',
  },
  'at-needs-person': {
    says: 'Esto no se puede programar: mientras se ejecuta, alguien debe estar presente, por ejemplo para dar una contraseña o pegar una línea. No cambió nada.',
    hint: 'Envíalo cuando puedas atenderlo: `{bare}`',
  },
  'at-planned-once': {
    says: '`{command}` no se puede programar, porque su archivo no se podría volver a comprobar a esa hora. No cambió nada.',
    hint: 'Para hacerlo ahora: `{bare}`',
  },
  'at-has-schedule': '`{command}` recibe su horario en `when:`. No cambió nada.',
})
