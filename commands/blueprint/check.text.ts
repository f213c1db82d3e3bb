/** The texts and examples of `blueprint check`. */

import type { Example } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Check a blueprint for errors, and whether this cluster can run it',
    act: 'Check a blueprint',
    aliases: [],
    args: { file: 'Name of the blueprint, such as azuay' },
    strings: {
      faulty: 'Blueprint {file}: {count} errors',
      good: 'Blueprint {file} is valid',
      goodText: '{todo} steps to do, {done} done. To see them: `blueprint plan {file}`',
      cannot: 'Blueprint {file} is valid, but {count} steps are not possible on this cluster',
    },
  },
  es: {
    summary: 'Revisar si un plano tiene errores y si este clúster puede aplicarlo',
    act: 'Revisar un plano',
    aliases: ['revisar'],
    args: { file: 'Nombre del plano, por ejemplo azuay' },
    strings: {
      faulty: 'Plano {file}: {count} errores',
      good: 'El plano {file} es válido',
      goodText: '{todo} pasos por hacer, {done} hechos. Para verlos: `blueprint plan {file}`',
      cannot: 'El plano {file} es válido, pero {count} pasos no son posibles en este clúster',
    },
  },
})

export const examples: Example[] = [
  { input: 'blueprint check azuay', answers: true },
  { input: 'blueprint check nowhere', refuses: 'blueprint-unknown' },
]
