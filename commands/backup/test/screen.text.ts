/** The texts, phrases and examples of `backup test screen`. */

import type { Example, Phrases } from '../../../src/core/command.ts'
import { defineTexts } from '../../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: "See the last screen of a guest's restore test, in private",
    act: "See a test's screen",
    aliases: [],
    args: { guest: 'Name or VMID; for a deleted guest its VMID' },
    strings: { title: 'Last screen of the restore test of {guest}' },
    errors: {
      'no-test-screen': {
        says: 'No restore test of {guest} has left a screen in the last {days} days.',
        hint: '{nextStep}',
      },
    },
  },
  es: {
    summary: 'Ver en privado la última pantalla de la prueba de restauración de un guest',
    act: 'Ver pantalla de prueba',
    aliases: ['pantalla'],
    args: { guest: 'Nombre o VMID; de un guest eliminado, su VMID' },
    strings: { title: 'Última pantalla de la prueba de restauración de {guest}' },
    errors: {
      'no-test-screen': 'Ninguna prueba de restauración de {guest} dejó una pantalla en los últimos {days} días.',
    },
  },
})

export const phrases: Phrases = {
  en: ['screen of the restore test of {guest}'],
  es: ['pantalla de la prueba de restauración de {guest}'],
}

export const examples: Example[] = [{ input: 'backup test screen app1', refuses: 'no-test-screen' }]
