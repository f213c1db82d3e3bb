/** The texts, phrases and examples of `cluster start`. */
import type { Example, Phrases } from '../../src/core/command.ts'

export const phrases: Phrases = {
  en: [
    '(start|power on|turn on|boot|wake up) the cluster',
    '(start|power on) the whole cluster',
    'power on all nodes',
    'start everything',
    'bring (everything|the cluster) back up',
    'undo the cluster shutdown',
  ],
  es: [
    '(encender|iniciar|arrancar|levantar|prender) el clúster',
    'encender todo el clúster',
    'encender todos los nodos',
    '(encender|volver a encender) todo',
  ],
}

export const examples: Example[] = [{ input: 'cluster start', answers: true }]
