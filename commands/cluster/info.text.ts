/** The texts, phrases and examples of `cluster info`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Show the nodes, votes and links of the cluster, and what a host needs to join',
    act: 'Show the cluster',
    args: {},
    strings: {
      lone: '{node} is in no cluster',
      loneText: 'To create one: `cluster create NAME first:{node}`',
      title: 'Cluster {name}',
      noQuorum: 'Cluster {name} has no quorum',
      version: 'Configuration version',
      create: 'Create a cluster',
      join: 'Join {name}',
      joinOne: 'Join a host',
      links: 'Links',
      joinAt: 'Address to join',
      fingerprint: 'Fingerprint of {node}',
      hosts: 'Hosts not in the cluster',
      secret: "Joining needs root's password. You enter it outside of the chat.",
      unknown: 'none listed under `hosts:` in quorum.yaml',
    },
  },
  es: {
    summary: 'Mostrar los nodos, votos y enlaces del clúster, y lo que un equipo necesita para unirse',
    act: 'Ver el clúster',
    args: {},
    strings: {
      lone: '{node} no está en ningún clúster',
      loneText: 'Para crear uno: `cluster create NAME first:{node}`',
      title: 'Clúster {name}',
      noQuorum: 'El clúster {name} no tiene quórum',
      version: 'Versión de la configuración',
      create: 'Crear un clúster',
      join: 'Unir {name}',
      joinOne: 'Unir un equipo',
      links: 'Enlaces',
      joinAt: 'Dirección para unirse',
      fingerprint: 'Huella digital de {node}',
      hosts: 'Equipos fuera del clúster',
      secret: 'Para unirse hace falta la contraseña de root. Se ingresa fuera del chat.',
      unknown: 'ninguno bajo `hosts:` en quorum.yaml',
    },
  },
})

export const phrases: Phrases = {
  en: [
    'pvecm (info|links)',
    'cluster (fingerprint|links|members)',
    'join info',
    'unjoined (|nodes|servers)',
    'which (nodes|servers) (can|are ready to|are left to|can I) join',
    ['show {host} (|in the cluster|a member)', 'of:{host}'],
  ],
  es: ['huella del clúster'],
}

export const examples: Example[] = [{ input: 'cluster info', answers: true }]
