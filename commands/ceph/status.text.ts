/** The texts, phrases and examples of `ceph status`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'The health of Ceph with causes and next steps, its redundancy, recovery and usage',
    act: "Show Ceph's health",
    aliases: [],
    args: {},
    strings: {
      title: 'Ceph on {cluster}: {health}',
      absent: 'Ceph is not set up on {cluster}',
      plan: 'To see whether it suits these nodes: `ceph plan`',
      tooFewNodes: 'It needs at least {count} nodes.',
      planButton: 'Plan Ceph',
      noPool: 'Ceph has no pool yet. To finish it: `ceph setup`',
      noPoolYet: 'Ceph has no pool yet.',
      problem: '{cause}\nNext step: {next}',
      services: 'Services',
      monitors: '{up} of {count} monitors in quorum',
      down: 'OSDs down',
      replace: 'If the disk has failed: `ceph osd replace {id}`',
      out: 'OSDs marked out (they get no data)',
      slow: 'Slow OSDs',
      slowAdvice: '{osds}. If it lasts, check the disk (SMART).',
      raw: 'Disk space, counting all copies',
      usage: '{used} of {total} used ({percent} %)',
      storage: 'Storage {storage}',
      sizeUnknown: 'Size and usage unknown: Ceph overstates them while copies are missing.',
    },
  },
  es: {
    summary: 'La salud de Ceph con causas y siguientes pasos, su redundancia, recuperación y uso',
    act: 'Ver la salud de Ceph',
    aliases: ['estado'],
    args: {},
    strings: {
      title: 'Ceph en {cluster}: {health}',
      absent: 'Ceph no está configurado en {cluster}',
      plan: 'Para ver si conviene en estos nodos: `ceph plan`',
      tooFewNodes: 'Necesita al menos {count} nodos.',
      planButton: 'Planear Ceph',
      noPool: 'Ceph aún no tiene un pool. Para terminarlo: `ceph setup`',
      noPoolYet: 'Ceph aún no tiene un pool.',
      problem: '{cause}\nSiguiente paso: {next}',
      services: 'Servicios',
      monitors: '{up} de {count} monitores en quórum',
      down: 'OSD caídos',
      replace: 'Si el disco falló: `ceph osd replace {id}`',
      out: 'OSD marcados out (no reciben datos)',
      slow: 'OSD lentos',
      slowAdvice: '{osds}. Si sigue así, revisa el disco (SMART).',
      raw: 'Espacio en disco, con todas las copias',
      usage: '{used} de {total} en uso ({percent} %)',
      storage: 'Almacenamiento {storage}',
      sizeUnknown: 'Tamaño y uso desconocidos: Ceph los sobrestima mientras faltan copias.',
    },
  },
})

export const phrases: Phrases = {
  en: ['ceph (|health|space|df|usage|ok|problem|storage|disks|osd|osd tree|pools|slow)', 'osd (|tree|down|space)'],
  es: ['cómo está ceph', 'espacio en ceph'],
}

export const examples: Example[] = [{ input: 'ceph status', answers: true }]
