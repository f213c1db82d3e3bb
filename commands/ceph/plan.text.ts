/** The texts, phrases and examples of `ceph plan`. */
import { cephSetupEn, cephSetupEs } from '../../src/cluster/ceph/setup/texts.ts'
import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Check whether Ceph suits these nodes: disks, space, failures, network, memory',
    act: 'Plan Ceph',
    aliases: [],
    args: cephSetupEn.args,
    strings: {
      node: 'Node',
      disk: 'Disk',
      type: 'Type',
      state: 'State',
      chosen: '{state} → new OSD',
      hasArray:
        'You also have shared storage ({arrays}). It needs less of the nodes, but if it fails, all guests on it stop.',
      hasData: 'Some of the named disks have data. A setup uses them only with wipe:yes and an approval.',
      setup: 'Set up Ceph',
      incomplete: 'No recommendation while {node} is offline',
      unknownDisks: 'The table has the disks of the nodes that are online. Those of {nodes} are unknown.',
      diagnose: 'Diagnose {node}',
      planOnline: 'Plan with the online nodes',
    },
  },
  es: {
    summary: 'Revisar si Ceph conviene en estos nodos: discos, espacio, fallas, red, memoria',
    act: 'Planear Ceph',
    aliases: ['planificar'],
    args: cephSetupEs.args,
    strings: {
      node: 'Nodo',
      disk: 'Disco',
      type: 'Tipo',
      state: 'Estado',
      chosen: '{state} → OSD nuevo',
      hasArray:
        'También tienes almacenamiento compartido ({arrays}). Exige menos de los nodos, pero si falla se detienen todos sus guests.',
      hasData:
        'Algunos de los discos nombrados tienen datos. La instalación solo los usa con wipe:yes y una aprobación.',
      setup: 'Instalar Ceph',
      incomplete: 'Sin recomendación mientras {node} esté fuera de línea',
      unknownDisks: 'La tabla muestra los discos de los nodos en línea. Se desconocen los de {nodes}.',
      diagnose: 'Diagnosticar {node}',
      planOnline: 'Planear con los nodos en línea',
    },
  },
})

export const phrases: Phrases = {
  en: ['is ceph (suitable|recommended)'],
  es: ['ceph es adecuado'],
}

export const examples: Example[] = [
  { input: 'ceph plan', answers: true },
  { input: 'ceph plan nodes:pve1,pve2', answers: true },
  { input: 'ceph plan disks:pve1:sdz', refuses: 'ceph-unknown-disk' },
]
