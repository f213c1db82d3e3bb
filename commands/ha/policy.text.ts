/** The texts, phrases and examples of `ha policy`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Show or set what HA does with guests when their node is shut down or rebooted',
    act: 'HA shutdown policy',
    aliases: [],
    args: { to: 'The policy to set: conditional, freeze, failover, migrate' },
    strings: {
      shows: 'Shutdown policy of {cluster}: {policy}',
      text: 'It applies when a node is shut down or rebooted. A node that fails is always fenced, and HA starts its guests on other nodes.',
      set: 'To change it: ha policy NAME',
      current: 'current',
      title: 'Set the shutdown policy to {policy}',
      running: 'Setting the shutdown policy to {policy}',
    },
  },
  es: {
    summary: 'Mostrar o fijar qué hace HA con los guests al apagar o reiniciar su nodo',
    act: 'Política de apagado',
    aliases: ['política'],
    args: { to: 'La política que se fija: conditional, freeze, failover, migrate' },
    strings: {
      shows: 'Política de apagado de {cluster}: {policy}',
      text: 'Se aplica al apagar o reiniciar un nodo. Un nodo que falla siempre se aísla (fencing), y HA inicia sus guests en otros nodos.',
      set: 'Para cambiarla: ha policy NAME',
      current: 'actual',
      title: 'Fijar la política de apagado en {policy}',
      running: 'Fijando la política de apagado en {policy}',
    },
  },
})

export const phrases: Phrases = {
  en: ['(shutdown|ha shutdown) policy?'],
  es: ['política de apagado?'],
}

export const examples: Example[] = [
  { input: 'ha policy', answers: true },
  { input: 'ha policy migrate', plans: 'ha-policy' },
  { input: 'ha policy conditional', refuses: 'ha-nothing-to-change' },
]
