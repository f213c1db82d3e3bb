/** The texts, phrases and examples of `vm template`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Convert to a template',
    act: 'Convert to a template',
    aliases: [],
    args: { guest: 'Name or VMID' },
    strings: {
      title: 'Convert {guest} to a template',
      running: 'Converting {guest} to a template',
      click: 'Click "More" at the top right, then "Convert to template"',
      already: '{guest} is a template already',
      final: 'This cannot be undone: a template can be cloned, but never started.',
    },
    errors: {
      'template-under-ha': { says: 'HA manages this guest, and cannot manage a template.', hint: 'ha remove {vmid}' },
    },
  },
  es: {
    summary: 'Convertir en plantilla',
    act: 'Convertir en plantilla',
    aliases: ['plantilla'],
    args: { guest: 'Nombre o VMID' },
    strings: {
      title: 'Convertir {guest} en plantilla',
      running: 'Convirtiendo {guest} en plantilla',
      click: 'Clic en «More», arriba a la derecha, luego en «Convert to template»',
      already: '{guest} ya es una plantilla',
      final: 'No se puede deshacer: una plantilla se puede clonar, pero nunca iniciar.',
    },
    errors: {
      'template-under-ha': 'HA administra este guest, y no puede administrar una plantilla.',
    },
  },
})

export const phrases: Phrases = {
  en: ['(turn|create|set) {guest} into a template', 'make a template'],
  es: ['convertir {guest} en plantilla'],
}

export const examples: Example[] = [
  { input: 'vm template db1', plans: 'guest-template' },
  { input: 'vm template web1', refuses: 'must-be-stopped' },
]
