/** The texts, phrases and examples of `hello`. */

import type { Example, Phrases } from '../src/core/command.ts'
import { defineTexts } from '../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Say hello; shows what to try first',
    act: 'Say hello',
    aliases: [],
    args: { to: 'What you said: hello or thanks' },
    strings: {
      hello: 'Hi{name}. I run Proxmox from chat.',
      thanks: "You're welcome{name}.",
      tryCluster: 'Try: `/pve status` · `/pve vm list` · `/pve vm create` · `/pve help`',
      tryHosts: 'Try: `/pve node check` · `/pve cluster create` · `/pve help`',
      cluster: 'Cluster {cluster}: {online} of {nodes} nodes online, {running} VMs and containers running.',
      host: '{node} is not in a cluster yet.',
    },
  },
  es: {
    summary: 'Saludar; muestra por dónde empezar',
    act: 'Saludar',
    aliases: ['hola'],
    args: { to: 'Lo que dijiste: hola o gracias' },
    strings: {
      hello: 'Hola{name}. Administro Proxmox desde el chat.',
      thanks: 'De nada{name}.',
      tryCluster: 'Prueba: `/pve status` · `/pve vm list` · `/pve vm create` · `/pve help`',
      tryHosts: 'Prueba: `/pve node check` · `/pve cluster create` · `/pve help`',
      cluster: 'Clúster {cluster}: {online} de {nodes} nodos en línea, {running} VM y contenedores en ejecución.',
      host: '{node} todavía no está en un clúster.',
    },
  },
})

export const phrases: Phrases = {
  en: [
    '(hello|hi there|hi quorum|who are you|where do I start|ping|test|are you there)',
    ['(thanks|thank you)', 'to:thanks'],
  ],
  es: ['(hola|buenos días|quién eres|no sé qué hacer)', ['gracias', 'to:thanks']],
}

export const examples: Example[] = [
  { input: 'hello', answers: true },
  { input: 'hola', answers: true },
]
