/** The texts of the `blueprint-validate` worker. */
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    steps: { drills: 'Drills' },
    done: 'Validation of blueprint {name}: {result}',
    strings: {
      running: 'running',
      unfinished: 'not finished',
      waits: 'not started',
      passed: 'passed',
      failed: 'FAILED',
      endedEarly: 'ended early',
      met: '{name} started on {to} in {seconds} s (expected: {to}, within {within} s)',
      missed: '{name}: {seen} (expected: {to}, within {within} s)',
      ran: 'started on {node} in {seconds} s',
      nowhere: 'not started',
      stopped: 'stopped: {why}',
      other: 'not everything happened as predicted. See: drill report {id}',
    },
  },
  es: {
    steps: { drills: 'Simulacros' },
    done: 'Validación del plano {name}: {result}',
    strings: {
      running: 'en curso',
      unfinished: 'sin terminar',
      waits: 'sin empezar',
      passed: 'superada',
      failed: 'FALLIDA',
      endedEarly: 'terminada antes de tiempo',
      met: '{name} se inició en {to} en {seconds} s (esperado: {to}, en {within} s)',
      missed: '{name}: {seen} (esperado: {to}, en {within} s)',
      ran: 'se inició en {node} en {seconds} s',
      nowhere: 'no se inició',
      stopped: 'detenido: {why}',
      other: 'no todo ocurrió como estaba previsto. Mira: drill report {id}',
    },
  },
})
