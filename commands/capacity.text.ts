/** The texts, phrases and examples of `capacity`. */

import type { Example, Phrases } from '../src/core/command.ts'
import { defineTexts } from '../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'How full the cluster is, and whether another VM fits',
    act: 'Check the capacity',
    aliases: [],
    args: {
      memory: 'Memory of the new VM. Default: 2G',
      cores: 'Its CPU cores. Default: 1',
      disk: 'Its disk size, such as 32G or Storage:32G. Default: 32G',
      count: 'How many such VMs. Default: 1',
    },
    errors: {
      'too-much-memory': {
        says: '{given} is over the limit of {most} for one VM. Check the unit.',
        hint: 'capacity memory:16G',
      },
      'needs-size': {
        says: 'Your role is limited to pools, so you cannot see the whole cluster. You can ask whether a VM fits.',
        hint: 'capacity memory:4G',
      },
    },
  },
  es: {
    summary: 'Qué tan lleno está el clúster, y si cabe otra VM',
    act: 'Revisar la capacidad',
    aliases: ['capacidad'],
    args: {
      memory: 'Memoria de la VM nueva. Por defecto: 2G',
      cores: 'Sus núcleos de CPU. Por defecto: 1',
      disk: 'Tamaño de su disco, como 32G o Storage:32G. Por defecto: 32G',
      count: 'Cuántas VM así. Por defecto: 1',
    },
    errors: {
      'too-much-memory': '{given} supera el límite de {most} para una VM. Revisa la unidad.',
      'needs-size':
        'Tu rol está limitado a pools, así que no puedes ver todo el clúster. Puedes preguntar si cabe una VM.',
    },
  },
})

/** The arguments to extract from a question such as "is there room for 3 VMs of 8G", where the size means memory. */
const sizeAndCount = 'memory:{size} count:{number}'

export const phrases: Phrases = {
  en: [
    '(how full is the cluster|cluster capacity|headroom|are we overcommitted|capacity planning)',
    'how much (room|capacity|memory) is left in the cluster',
    ['(do we have room for|can we fit|is there capacity for) (a vm|another vm|more vms)', sizeAndCount],
    ['(will|would) (a|another) vm fit', sizeAndCount],
    ['enough (memory|room|resources|cores) for (a vm|another vm|more vms)', sizeAndCount],
    ['how many (|more) vms (fit|can we fit)', 'memory:{size}'],
    ['enough (memory|room|resources) for {size}', 'memory:{size}'],
    '(do we have|is there) enough (memory|capacity)',
    'how much (memory|cpu) is left',
    ['is there room for {size} more', 'memory:{size}'],
    'do we need (|to buy) another node',
  ],
  es: [
    '(qué tan lleno está el clúster|capacidad del clúster)',
    ['(cabe|entra|hay espacio para|hay lugar para) (una|otra) vm', sizeAndCount],
    'cuánta (memoria|cpu) queda',
    'alcanza (la memoria|el clúster) si se cae un nodo',
    ['puedo meter (una|otra) vm', sizeAndCount],
    ['caben más vms', sizeAndCount],
    ['alcanza (la memoria|el espacio|) para (una vm|otra vm|más vms)', sizeAndCount],
    ['cuántas vms (|más) caben', 'memory:{size}'],
  ],
}

export const examples: Example[] = [
  { input: 'capacity', answers: true },
  { input: 'capacity memory:4G cores:2 disk:32G', answers: true },
  { input: 'capacity memory:2G count:3', answers: true },
  { input: 'capacity memory:16384G', refuses: 'too-much-memory' },
]
