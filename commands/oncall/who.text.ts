/** The texts, phrases and examples of `oncall who`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Show who is on call and who is next',
    act: 'Show who is on call',
    aliases: [],
    args: {},
    strings: {
      title: '{person} is on call',
      titleByCluster: 'On call: {people}',
      nobody: 'Nobody is on call',
      configure: 'An admin sets the rotation with `oncall rotation NAME NAME`.',
      chain: 'Alerted in this order',
      until: 'Turn ends',
      swaps: 'Swaps',
      swap: '{person}: {from} to {until}',
      windows: 'Maintenance windows',
      window: '{id}: {what} until {until}',
      quiet: 'until {until}: only critical incidents alert',
      hours: 'Quiet hours',
    },
  },
  es: {
    summary: 'Mostrar quién está de guardia y quién sigue',
    act: 'Quién está de guardia',
    aliases: ['quién'],
    args: {},
    strings: {
      title: '{person} está de guardia',
      titleByCluster: 'De guardia: {people}',
      nobody: 'Nadie está de guardia',
      configure: 'Un administrador define la rotación con `oncall rotation NOMBRE NOMBRE`.',
      chain: 'Se alerta en este orden',
      until: 'El turno termina',
      swaps: 'Cambios',
      swap: '{person}: {from} a {until}',
      windows: 'Ventanas de mantenimiento',
      window: '{id}: {what} hasta {until}',
      quiet: 'hasta {until}: solo alertan los incidentes críticos',
      hours: 'Horas de silencio',
    },
  },
})

export const phrases: Phrases = {
  en: [
    '(|who is|who is next) on call',
    'who (gets paged|has the pager|do I call|do I wake up|do I notify|do I escalate to)',
  ],
  es: ['a quién (despierto|le aviso)', 'quién está de guardia'],
}

export const examples: Example[] = [{ input: 'oncall who', answers: true }]
