/** The texts, phrases and examples of `incident list`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'List the open incidents',
    act: 'List incidents',
    aliases: [],
    args: { all: 'Also the resolved ones', most: 'Number of incidents' },
    strings: {
      title: 'Incidents: {count}',
      none: 'No open incidents.',
      moreOpen: 'Open incidents shown: the newest {shown} of {count}.',
      id: 'Id',
      what: 'Incident',
      began: 'Started',
      showResolved: 'Show resolved',
    },
  },
  es: {
    summary: 'Listar los incidentes abiertos',
    act: 'Ver los incidentes',
    aliases: ['listar'],
    args: { all: 'También los resueltos', most: 'Número de incidentes' },
    strings: {
      title: 'Incidentes: {count}',
      none: 'No hay incidentes abiertos.',
      moreOpen: 'Incidentes abiertos que se muestran: {shown} de {count}, desde el más reciente.',
      id: 'Id',
      what: 'Incidente',
      began: 'Inicio',
      showResolved: 'Ver los resueltos',
    },
  },
})

export const phrases: Phrases = {
  en: [
    '(|open|any|running) incidents',
    ['(past|resolved|closed) incidents', 'all:true'],
    ['incidents (yesterday|last week)', 'all:true'],
  ],
  es: ['(alertas|incidentes abiertos)'],
}

export const examples: Example[] = [
  { input: 'incident list', answers: true },
  { input: 'incident list all:true most:5', answers: true },
]
