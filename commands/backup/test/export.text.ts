/** The texts, phrases and examples of `backup test export`. */

import type { Example, Phrases } from '../../../src/core/command.ts'
import { defineTexts } from '../../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Export all results of restore tests as a CSV file',
    act: 'Export restore tests',
    aliases: [],
    args: {},
    strings: {
      title: 'Restore tests in {cluster}: {count}',
      kept: 'Results are kept for {days} days, up to {count} for each guest. Only the level "booted" proves a backup.',
    },
  },
  es: {
    summary: 'Exportar todos los resultados de las pruebas de restauración en un archivo CSV',
    act: 'Exportar las pruebas',
    aliases: ['exportar'],
    args: {},
    strings: {
      title: 'Pruebas de restauración en {cluster}: {count}',
      kept: 'Los resultados se conservan {days} días, hasta {count} por guest. Solo el nivel «booted» comprueba un respaldo.',
    },
  },
})

export const phrases: Phrases = {
  en: ['export the restore tests'],
  es: ['exportar las pruebas de restauración'],
}

export const examples: Example[] = [{ input: 'backup test export', answers: true }]
