/** The texts and examples of `ha group list`. */

import type { Example } from '../../../src/core/command.ts'
import { defineTexts } from '../../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'List the HA groups with their nodes and guests',
    act: 'List HA groups',
    aliases: [],
    args: {},
    strings: {
      title: 'HA groups of {cluster}: {count}',
      titleWithRules: 'HA groups and rules of {cluster}: {count}',
      none: 'To create one: ha group create NAME nodes:{nodes}',
      change: 'Change {name}',
      changeAny: 'Change a group',
      addTo: 'Add a guest to {name}',
      add: 'Add a guest to HA',
      create: 'New group',
      disabled: 'Proxmox does not apply {rule}, because it is disabled.',
      ignored: 'Proxmox does not apply {rule}: {raw}',
    },
  },
  es: {
    summary: 'Listar los grupos de HA con sus nodos y guests',
    act: 'Ver los grupos de HA',
    aliases: ['listar'],
    args: {},
    strings: {
      title: 'Grupos de HA de {cluster}: {count}',
      titleWithRules: 'Grupos y reglas de HA de {cluster}: {count}',
      none: 'Para crear uno: ha group create NAME nodes:{nodes}',
      change: 'Cambiar {name}',
      changeAny: 'Cambiar un grupo',
      addTo: 'Agregar un guest a {name}',
      add: 'Agregar un guest a HA',
      create: 'Nuevo grupo',
      disabled: 'Proxmox no aplica {rule}, porque su regla está desactivada.',
      ignored: 'Proxmox no aplica {rule}: {raw}',
    },
  },
})

export const examples: Example[] = [{ input: 'ha group list', answers: true }]
