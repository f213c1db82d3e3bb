/** The texts, phrases and examples of `ha rules`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'List the affinity rules of HA',
    act: 'List HA rules',
    aliases: [],
    args: {},
    strings: {
      title: 'HA rules of {cluster}: {count}',
      none: 'There are none. To create one: ha prefer NAME {order}',
      does: 'Effect',
      draft: 'draft without guests. To add one: ha add GUEST prefer:{rule}',
      disabled: 'disabled',
      ignored: 'Proxmox ignores rule {rule}: {raw}',
    },
  },
  es: {
    summary: 'Listar las reglas de afinidad de HA',
    act: 'Ver las reglas de HA',
    aliases: ['reglas'],
    args: {},
    strings: {
      title: 'Reglas de HA de {cluster}: {count}',
      none: 'No hay ninguna. Para crear una: ha prefer NAME {order}',
      does: 'Efecto',
      draft: 'borrador sin guests. Para agregar uno: ha add GUEST prefer:{rule}',
      disabled: 'desactivada',
      ignored: 'Proxmox ignora la regla {rule}: {raw}',
    },
  },
})

export const phrases: Phrases = {
  en: ['(|ha|affinity) rules', 'affinity'],
  es: ['reglas de ha'],
}

export const examples: Example[] = [{ input: 'ha rules', answers: true }]
