/** The texts, phrases and examples of `cluster shutdown`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'
import { planStrings } from '../../src/features/power/shutdown/plan-texts.ts'
import { shutdownTexts } from '../../src/features/power/shutdown/texts.ts'

export const text = defineTexts({
  en: {
    summary: 'Shut down all guests and nodes in order, and remember what ran',
    act: 'Shut down the cluster',
    aliases: [],
    args: {},
    strings: planStrings.en,
    errors: shutdownTexts.en.errors,
  },
  es: {
    summary: 'Apagar en orden todos los guests y nodos, y recordar qué estaba en ejecución',
    act: 'Apagar el clúster',
    aliases: ['apagar'],
    args: {},
    strings: planStrings.es,
    errors: shutdownTexts.es.errors,
  },
})

export const phrases: Phrases = {
  en: [
    '(shut down|stop) the cluster',
    '(shut down|stop) the (whole|entire) cluster',
    'shut down all nodes',
    'shut down everything',
  ],
  es: [
    'apagar el clúster',
    'apagar todo el clúster',
    'apagar el clúster (entero|completo)',
    'apagar todos los nodos',
    'apagar todo',
  ],
}

export const examples: Example[] = [{ input: 'cluster shutdown', plans: 'cluster-shutdown' }]
