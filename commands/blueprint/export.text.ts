/** The texts, phrases and examples of `blueprint export`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Export this cluster as a blueprint',
    act: 'Export a blueprint',
    aliases: [],
    args: {},
    strings: {
      title: 'Cluster {name} as a blueprint',
      text: 'Save it in your blueprints folder. `blueprint plan` then shows later differences.',
      omitted: 'Not included',
      link: 'corosync links: {names}',
      container: 'containers: {names}',
      template: 'templates: {names}',
      storage: 'storages: {names}',
      unread: 'VMs whose node does not answer: {names}',
      disks: 'VMs without a disk or with several: {names}',
      ha: 'HA resource affinity rules: {names}',
      nodeRule: 'HA node affinity rules that avoid nodes, are disabled or have unknown settings: {names}',
      restricted:
        'the setting restricted of these HA groups, so the blueprint allows their guests on any node: {names}',
      failback: 'the disabled failback of these guests: {names}',
      nofailback: 'the disabled failback of these HA groups: {names}',
    },
  },
  es: {
    summary: 'Exportar este clúster como plano',
    act: 'Exportar un plano',
    aliases: ['exportar'],
    args: {},
    strings: {
      title: 'El clúster {name} como plano',
      text: 'Guárdalo en tu carpeta de planos. `blueprint plan` muestra después las diferencias.',
      omitted: 'No incluido',
      link: 'enlaces de corosync: {names}',
      container: 'contenedores: {names}',
      template: 'plantillas: {names}',
      storage: 'almacenamientos: {names}',
      unread: 'VM cuyo nodo no responde: {names}',
      disks: 'VM sin disco o con varios: {names}',
      ha: 'reglas de afinidad de recursos de HA: {names}',
      nodeRule:
        'reglas de afinidad de nodos de HA que evitan nodos, están desactivadas o tienen ajustes desconocidos: {names}',
      restricted:
        'el ajuste restricted de estos grupos de HA, así que el plano permite sus guests en cualquier nodo: {names}',
      failback: 'el failback desactivado de estos guests: {names}',
      nofailback: 'el failback desactivado de estos grupos de HA: {names}',
    },
  },
})

export const phrases: Phrases = {
  en: ['export (|the cluster) (|config) as yaml', 'export the cluster'],
  es: ['exportar el clúster'],
}

export const examples: Example[] = [{ input: 'blueprint export', answers: true }]
