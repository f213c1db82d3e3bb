/** The texts, phrases and examples of `drill plan`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'
import { drillArgumentTexts } from '../../src/features/drills/arguments.ts'

export const text = defineTexts({
  en: {
    summary: 'What a drill on a node would do and test, and the checks before it',
    act: 'Plan a drill',
    args: drillArgumentTexts.en,
    strings: {
      title: 'Drill on {node} ({kind}): {verdict}',
      ready: 'ready to run',
      blocked: '{count} checks failed',
      passed: 'All checks passed. To run it: drill run {node} kind:{id}',
      unnamed: 'You only have to accept by name what goes down too. To run it: drill run {node} kind:{id}',
      failed: 'Checks failed: {count}. The drill can run when they pass.',
      downtime: 'Expected downtime',
      atMost: 'at most {time}',
      none: 'none',
      run: 'Run this drill',
    },
  },
  es: {
    summary: 'Qué haría y probaría un simulacro en un nodo, y las comprobaciones previas',
    act: 'Planear un simulacro',
    args: drillArgumentTexts.es,
    strings: {
      title: 'Simulacro en {node} ({kind}): {verdict}',
      ready: 'listo para ejecutar',
      blocked: '{count} comprobaciones fallidas',
      passed: 'Todas las comprobaciones pasaron. Para ejecutarlo: drill run {node} kind:{id}',
      unnamed:
        'Solo falta que aceptes por su nombre lo que también se apaga. Para ejecutarlo: drill run {node} kind:{id}',
      failed: 'Comprobaciones fallidas: {count}. El simulacro se puede ejecutar cuando pasen.',
      downtime: 'Caída prevista',
      atMost: 'como máximo {time}',
      none: 'ninguna',
      run: 'Ejecutar este simulacro',
    },
  },
})

export const phrases: Phrases = {
  en: [
    '(plan|preview) a (drill|failover test) {node}',
    'what would a drill {node}',
    'is it safe to (|run a) drill {node}',
  ],
  es: ['planear un simulacro {node}'],
}

export const examples: Example[] = [
  { input: 'drill plan pve1', answers: true },
  { input: 'drill plan pve1 kind:power accept:web1', answers: true },
  { input: 'drill plan pve9', refuses: 'unknown-node' },
]
