/** The texts and examples of `blueprint plan`. */

import type { Example } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Show what a blueprint would change on this cluster',
    act: 'Preview a blueprint',
    args: { file: 'Name of the blueprint, such as azuay', until: 'Last section to show' },
    strings: {
      title: 'Blueprint {file}: {todo} steps to do, {done} done, {impossible} not possible',
      nothing: 'Blueprint {file}: nothing to do',
      next: 'To apply it: `blueprint apply {file}{until}`',
    },
  },
  es: {
    summary: 'Mostrar qué cambiaría un plano en este clúster',
    act: 'Ver cambios de un plano',
    args: { file: 'Nombre del plano, por ejemplo azuay', until: 'Última sección que se muestra' },
    strings: {
      title: 'Plano {file}: {todo} pasos por hacer, {done} hechos, {impossible} no son posibles',
      nothing: 'Plano {file}: nada que hacer',
      next: 'Para aplicarlo: `blueprint apply {file}{until}`',
    },
  },
})

export const examples: Example[] = [
  { input: 'blueprint plan azuay', answers: true },
  { input: 'blueprint plan azuay until:storage', answers: true },
  { input: 'blueprint plan nowhere', refuses: 'blueprint-unknown' },
]
