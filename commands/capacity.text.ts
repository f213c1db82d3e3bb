/** The texts and examples of `capacity`. */

import type { Example } from '../src/core/command.ts'
import { defineTexts } from '../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'How full the cluster is, and whether another VM fits',
    act: 'Check the capacity',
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

export const examples: Example[] = [
  { input: 'capacity', answers: true },
  { input: 'capacity memory:4G cores:2 disk:32G', answers: true },
  { input: 'capacity memory:2G count:3', answers: true },
  { input: 'capacity memory:16384G', refuses: 'too-much-memory' },
]
