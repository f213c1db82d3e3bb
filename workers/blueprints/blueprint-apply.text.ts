/** The texts of the `blueprint-apply` worker. */
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    steps: { parts: 'Apply the steps' },
    done: 'Blueprint {name} applied: {count} steps',
    strings: { running: 'running', done: 'done', existed: 'already done', unfinished: 'not finished' },
  },
  es: {
    steps: { parts: 'Aplicar los pasos' },
    done: 'Plano {name} aplicado: {count} pasos',
    strings: { running: 'en curso', done: 'hecho', existed: 'ya estaba hecho', unfinished: 'sin terminar' },
  },
})
